package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.core.Role;
import dev.flotilla.simulation.world.Violation;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a leader steps down when no quorum has responded for twice the maximum election
 * timeout (Raft's CheckQuorum; H16 in docs/internals/hazards.md). A leader's contact times are
 * outdated right after a pause or a disk stall, so a violation must persist for several consecutive
 * event-loop iterations.
 */
final class QuorumContactChecker {
  private static final int ITERATIONS_UNTIL_VIOLATION = 4;

  private final String name;
  private final long timeoutNanos;
  private int iterationsWithoutQuorum;

  QuorumContactChecker(String name, RaftOptions options) {
    this.name = name;
    this.timeoutNanos = 2 * options.electionTimeoutMaxNanos();
  }

  void check(CoreStatus status) {
    if (status.role() != Role.LEADER
        || Majorities.isQuorum(status.membership(), responsiveNodes(status))) {
      iterationsWithoutQuorum = 0;
      return;
    }
    if (++iterationsWithoutQuorum >= ITERATIONS_UNTIL_VIOLATION) {
      throw new Violation(
          "a leader without a quorum steps down",
          name
              + " leads term "
              + status.term()
              + " and hears only from these: "
              + responsiveNodes(status));
    }
  }

  /** Returns the nodes that have responded recently, including the leader itself. */
  private Set<Integer> responsiveNodes(CoreStatus status) {
    Set<Integer> responsive = new TreeSet<>();
    responsive.add(status.leader());
    for (CoreStatus.PeerStatus peer : status.peers()) {
      if (peer.sinceContactNanos() < timeoutNanos) {
        responsive.add(peer.node());
      }
    }
    return responsive;
  }
}
