package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.core.Role;
import dev.flotilla.simulation.world.Violation;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a leader steps down when no quorum has answered it for twice the maximum election
 * timeout (H16). Right after a pause or a stalled disk its contact times are outdated, so only
 * several consecutive passes count as a violation.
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

  /** The nodes that answered recently, and the leader itself. */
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
