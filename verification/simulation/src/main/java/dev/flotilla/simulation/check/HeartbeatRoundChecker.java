package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.core.Role;
import dev.flotilla.simulation.world.RunObserver.ReadArrival;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;

/**
 * Checks a leader's heartbeat rounds against the messages on the network. A read may be served only
 * after a quorum has acknowledged a round sent after the read arrived, and a read lease starts when
 * its round is sent (H2 to H4 in docs/internals/hazards.md).
 *
 * <p>To avoid false positives, all replies that reach the node count, even those that the leader
 * must ignore.
 */
final class HeartbeatRoundChecker {
  private final String name;
  private final RaftOptions options;
  private final Map<Long, Long> sentNanos = new HashMap<>();
  private final Map<Integer, Long> ackedRounds = new HashMap<>();
  private long term;
  private long lastRound;

  HeartbeatRoundChecker(String name, RaftOptions options) {
    this.name = name;
    this.options = options;
  }

  void onSent(long inTerm, long round, long nowNanos) {
    if (inTerm > term) {
      term = inTerm;
      lastRound = 0;
      sentNanos.clear();
      ackedRounds.clear();
    }
    if (inTerm == term) {
      lastRound = Math.max(lastRound, round);
      sentNanos.putIfAbsent(round, nowNanos);
    }
  }

  void onReply(int from, long inTerm, long round) {
    if (inTerm == term) {
      ackedRounds.merge(from, round, Math::max);
    }
  }

  /** Returns the last round sent in the term, or 0 if there is none. */
  long lastRoundOf(long inTerm) {
    return inTerm == term ? lastRound : 0;
  }

  /**
   * Checks a linearizable read that is served without a lease.
   *
   * @param arrival the leader's term, membership and last sent round when the read arrived
   */
  void checkRead(ReadArrival arrival, int self, CoreStatus status) {
    if (arrival.term() != term
        || arrival.term() != status.term()
        || arrival.membershipIndex() != status.membershipIndex()) {
      return; // the leader or the quorum has changed since the read arrived
    }
    long confirmed =
        quorumValue(
            status, node -> node == self ? Long.MAX_VALUE : ackedRounds.getOrDefault(node, 0L));
    if (confirmed <= arrival.round()) {
      throw new Violation(
          "reads wait for a later round",
          "%s answers one that came after round %d of term %d, and a quorum has answered %d"
              .formatted(name, arrival.round(), term, confirmed));
    }
  }

  void checkLease(int self, CoreStatus status, long nowNanos) {
    if (status.role() != Role.LEADER
        || status.leaseEndNanos() <= nowNanos
        || status.term() != term) {
      return;
    }
    long since = quorumValue(status, node -> node == self ? nowNanos : sentNanosOf(node));
    long end = since + options.electionTimeoutMinNanos() - options.leaseMarginNanos();
    if (status.leaseEndNanos() > end) {
      throw new Violation(
          "leases begin when their round is sent",
          "%s of term %d has one for %d ns longer"
              .formatted(name, term, status.leaseEndNanos() - end));
    }
  }

  private long sentNanosOf(int node) {
    long round = ackedRounds.getOrDefault(node, 0L);
    return sentNanos.getOrDefault(round, Long.MIN_VALUE / 2);
  }

  /** Returns the highest value that a quorum of the replica's membership has reached. */
  private static long quorumValue(CoreStatus status, IntToLongFunction valueOfNode) {
    long value = quorumValue(status.membership().voters(), valueOfNode);
    return status.membership().isJoint()
        ? Math.min(value, quorumValue(status.membership().outgoingVoters(), valueOfNode))
        : value;
  }

  private static long quorumValue(Set<Integer> voterIds, IntToLongFunction valueOfNode) {
    long[] values =
        voterIds.stream().mapToInt(Integer::intValue).mapToLong(valueOfNode).sorted().toArray();
    return values.length == 0 ? Long.MIN_VALUE / 2 : values[(values.length - 1) / 2];
  }
}
