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
final class QuorumContact {
  private static final int PASSES = 4;

  private final String name;
  private final long timeoutNanos;
  private int passesWithout;

  QuorumContact(String name, RaftOptions options) {
    this.name = name;
    this.timeoutNanos = 2 * options.electionTimeoutMaxNanos();
  }

  void check(CoreStatus status) {
    if (status.role() != Role.LEADER || Majorities.isQuorum(status.membership(), heard(status))) {
      passesWithout = 0;
      return;
    }
    if (++passesWithout >= PASSES) {
      throw new Violation(
          "a leader without a quorum steps down",
          name + " leads term " + status.term() + " and hears only from these: " + heard(status));
    }
  }

  /** Returns the nodes that have responded recently, including the leader itself. */
  private Set<Integer> heard(CoreStatus status) {
    Set<Integer> heard = new TreeSet<>();
    heard.add(status.leader());
    for (CoreStatus.PeerStatus peer : status.peers()) {
      if (peer.sinceContactNanos() < timeoutNanos) {
        heard.add(peer.node());
      }
    }
    return heard;
  }
}
