package dev.flotilla.raft.core;

import java.util.function.IntToLongFunction;

/**
 * A leader's heartbeat rounds. The leader numbers them in ascending order within its term, and an
 * answer carries the number of its round. So an answer proves leadership at some moment after that
 * round was sent, and confirms no read that arrived later (H2, H3).
 *
 * <p>This class also implements check-quorum (thesis 6.2): a leader that no quorum has answered for
 * {@code electionTimeoutMax} steps down and stops sending (H16). It waits for the maximum because
 * no follower waits longer; stepping down earlier would only cost availability.
 *
 * <p><b>After a pause</b> longer than the minimum election timeout (H28), the answers in the
 * leader's queue describe the past. The leader does not step down at once: its followers may still
 * follow it, and a mere garbage collection would cost an election. It starts a new round, discards
 * what it knew of contacts, and has one election timeout to receive answers to that round or a
 * later one. This is safe: commits and ReadIndex reads need the answers of a quorum anyway, and the
 * lease has expired.
 */
final class HeartbeatRounds {
  /** The round number of a reply that acknowledges no round. */
  static final long NO_ROUND = 0;

  /** Rounds whose send time is kept. An answer to an older one does not extend the lease. */
  private static final int TRACKED_ROUNDS = 64;

  /** Number of heartbeat phases. All groups of a node share them. */
  private static final int PHASES = 4;

  private final ReplicaState replica;
  private final ProgressTracker followers;
  private final IntToLongFunction ackedRoundOf;
  private final IntToLongFunction ackedRoundSentOf;
  private final IntToLongFunction lastContactOf;
  private final long[] sentNanos = new long[TRACKED_ROUNDS];

  /** The last round sent in this term; 0 before the first. */
  private long round;

  /** A follower counts as heard only once it has answered this round or a later one. */
  private long freshRound;

  /**
   * Time of the next regular heartbeat. Its phase is drawn once per term, from a few that all
   * groups of a node share. Heartbeats of one phase travel to each peer in one message, so many
   * idle groups cost little; several phases keep the groups from all sending at the same moment
   * (H29).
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
    freshRound = NO_ROUND;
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

  /** Advances by whole periods: a late tick does not shift later heartbeats. */
  void scheduleNextHeartbeat() {
    long period = replica.options.heartbeatNanos();
    long late = replica.nowNanos - nextHeartbeatNanos;
    nextHeartbeatNanos += (late / period + 1) * period;
  }

  /**
   * Starts a round: sends a heartbeat to every follower.
   *
   * @param quiesce see {@link Quiescence}
   */
  void send(boolean quiesce) {
    round++;
    sentNanos[(int) (round % TRACKED_ROUNDS)] = replica.nowNanos;
    for (Progress progress : followers.all()) {
      progress.inflights.setDistance(replica.distances.applyAsLong(progress.node));
      replica.out.sendNow(heartbeatTo(progress, quiesce));
    }
  }

  private Message.Heartbeat heartbeatTo(Progress progress, boolean quiesce) {
    // Not the plain commit index: above its match index, the follower's log may differ from ours
    // (H20).
    long commit = Math.min(progress.matchIndex, replica.commitment.index());
    return new Message.Heartbeat(
        replica.self, progress.node, replica.term(), round, commit, progress.incarnation, quiesce);
  }

  void answered(Progress progress, long answeredRound) {
    if (answeredRound > round) {
      throw new IllegalStateException(
          "node " + progress.node + " answered round " + answeredRound + " of " + round);
    }
    if (answeredRound > progress.ackedRound) {
      progress.ackedRound = answeredRound;
      if (round - answeredRound < TRACKED_ROUNDS) {
        progress.ackedRoundSentNanos = sentNanos[(int) (answeredRound % TRACKED_ROUNDS)];
      }
    }
    heardFrom(progress);
  }

  /**
   * Any answer of this term counts as contact, once the follower has answered a round sent since
   * the last pause.
   */
  void heardFrom(Progress progress) {
    if (progress.ackedRound >= freshRound) {
      progress.lastContactNanos = replica.nowNanos;
    }
  }

  long confirmed() {
    return Math.min(round, replica.quorum().reached(ackedRoundOf));
  }

  /**
   * No other leader can be elected before this time (thesis 6.4.1). It is counted from the moment
   * the acknowledged rounds were sent (H4).
   */
  long leaseEndNanos() {
    return replica.quorum().reached(ackedRoundSentOf)
        + replica.options.electionTimeoutMinNanos()
        - replica.options.leaseMarginNanos();
  }

  boolean quorumLost() {
    long heard = replica.quorum().reached(lastContactOf);
    return replica.nowNanos - heard > replica.options.electionTimeoutMaxNanos();
  }

  /** From now on only followers that answer the next round or a later one count as heard. */
  void afterPause() {
    freshRound = round + 1;
    for (Progress progress : followers.all()) {
      progress.lastContactNanos = replica.nowNanos;
    }
  }
}
