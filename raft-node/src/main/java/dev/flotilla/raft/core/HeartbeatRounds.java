package dev.flotilla.raft.core;

import java.util.function.IntToLongFunction;

/**
 * Sends a leader's heartbeats and tracks their acknowledgements. A round is one heartbeat to every
 * follower. The leader numbers the rounds in ascending order within its term, and a reply carries
 * the number of its round. So a reply proves leadership at some moment after that round was sent,
 * and confirms only reads that arrived before the round was sent (hazards H2, H3 in
 * docs/internals/hazards.md).
 *
 * <p>This class also implements check-quorum (Raft thesis §6.2): a leader without replies from a
 * quorum for {@code electionTimeoutMax} steps down and stops sending (hazard H16). By then every
 * follower that lost contact has timed out. Stepping down earlier would only cost availability.
 *
 * <p><b>After a process pause</b> longer than the minimum election timeout (hazard H28), the
 * replies in the leader's queue are stale. The leader does not step down immediately: its followers
 * may still follow it, and a mere garbage collection would cost an election. The leader starts a
 * new round, resets the followers' last contact times, and has one election timeout to receive
 * replies to that round or a later one. This is safe even if another leader has been elected:
 * commits and ReadIndex reads need the replies of a quorum anyway, and the read lease has expired
 * during the pause.
 */
final class HeartbeatRounds {
  /** The round number of a reply that acknowledges no round. */
  static final long NO_ROUND = 0;

  /** The recent rounds whose send time is kept. A reply to an older one extends no lease. */
  private static final int TRACKED_ROUNDS = 64;

  /** The number of phases (offsets within the heartbeat interval) that a node's groups share. */
  private static final int PHASES = 4;

  private final ReplicaState replica;
  private final ProgressTracker followers;
  private final IntToLongFunction ackedRoundOf;
  private final IntToLongFunction ackedRoundSentOf;
  private final IntToLongFunction lastContactOf;
  private final long[] sentNanos = new long[TRACKED_ROUNDS];

  /** The last round sent in this term; 0 before the first. */
  private long round;

  /**
   * The first round since the last process pause. A follower's replies count as contact only once
   * it has acknowledged this round or a later one.
   */
  private long firstRoundAfterPause;

  /**
   * The time of the next regular heartbeat. Its phase is chosen randomly once per term, from a few
   * that all groups of a node share. Heartbeats of one phase travel to each peer in one message, so
   * many idle groups cost little; several phases keep the groups from all sending at the same
   * moment (hazard H29).
   */
  private long nextHeartbeatNanos;

  HeartbeatRounds(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
    this.ackedRoundOf = followers::ackedRoundOf;
    this.ackedRoundSentOf = followers::ackedRoundSentOf;
    this.lastContactOf = followers::lastContactOf;
  }

  void start() {
    round = NO_ROUND;
    firstRoundAfterPause = NO_ROUND;
    long period = replica.options.heartbeatNanos();
    long phase = replica.random.nextInt(PHASES) * (period / PHASES);
    nextHeartbeatNanos = phase + Math.ceilDiv(replica.nowNanos + 1 - phase, period) * period;
  }

  long current() {
    return round;
  }

  long nextHeartbeatNanos() {
    return nextHeartbeatNanos;
  }

  /** Advances the heartbeat time by whole periods, so that a late tick shifts no later one. */
  void scheduleNextHeartbeat() {
    long period = replica.options.heartbeatNanos();
    long overdueNanos = replica.nowNanos - nextHeartbeatNanos;
    nextHeartbeatNanos += (overdueNanos / period + 1) * period;
  }

  /** Starts a round: sends a heartbeat to every follower, which may announce {@link Quiescence}. */
  void send(boolean quiesce) {
    round++;
    sentNanos[(int) (round % TRACKED_ROUNDS)] = replica.nowNanos;
    for (Progress progress : followers.all()) {
      // Flow control allows more appends in flight to a follower in another data centre.
      progress.inflights.setRoundTrip(replica.rttNanos.applyAsLong(progress.node));
      // A heartbeat need not wait for the leader's pending disk writes.
      replica.out.sendNow(heartbeatTo(progress, quiesce));
    }
  }

  /** Creates a heartbeat for one incarnation of the follower. */
  private Message.Heartbeat heartbeatTo(Progress progress, boolean quiesce) {
    // Cap the commit index at the match index, above which the follower's log may differ from ours
    // (hazard H20).
    long commit = Math.min(progress.matchIndex, replica.commitment.index());
    return new Message.Heartbeat(
        replica.self, progress.node, replica.term(), round, commit, progress.incarnation, quiesce);
  }

  void onReply(Progress progress, long replyRound) {
    if (replyRound > round) {
      throw new IllegalStateException(
          "node " + progress.node + " answered round " + replyRound + " of " + round);
    }
    if (replyRound > progress.ackedRound) {
      progress.ackedRound = replyRound;
      if (round - replyRound < TRACKED_ROUNDS) {
        progress.ackedRoundSentNanos = sentNanos[(int) (replyRound % TRACKED_ROUNDS)];
      }
    }
    recordContact(progress);
  }

  /**
   * Records a reply of this term as contact, provided that the follower has acknowledged a round
   * sent since the last process pause.
   */
  void recordContact(Progress progress) {
    if (progress.ackedRound >= firstRoundAfterPause) {
      progress.lastContactNanos = replica.nowNanos;
    }
  }

  long confirmedRound() {
    return Math.min(round, replica.quorum().quorumValue(ackedRoundOf));
  }

  /**
   * Returns the end of the leader's lease, before which no other leader can be elected (Raft thesis
   * §6.4.1). The lease is counted from the moment the acknowledged rounds were sent (hazard H4).
   */
  long leaseEndNanos() {
    return replica.quorum().quorumValue(ackedRoundSentOf)
        + replica.options.electionTimeoutMinNanos()
        - replica.options.leaseMarginNanos();
  }

  boolean quorumLost() {
    long quorumContactNanos = replica.quorum().quorumValue(lastContactOf);
    return replica.nowNanos - quorumContactNanos > replica.options.electionTimeoutMaxNanos();
  }

  /**
   * Restarts the check-quorum timeout after a process pause. Only followers that acknowledge the
   * next round or a later one can extend it.
   */
  void afterPause() {
    firstRoundAfterPause = round + 1;
    for (Progress progress : followers.all()) {
      progress.lastContactNanos = replica.nowNanos;
    }
  }
}
