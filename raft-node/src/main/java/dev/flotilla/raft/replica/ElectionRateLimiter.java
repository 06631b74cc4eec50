package dev.flotilla.raft.replica;

/**
 * Rate-limits the elections that a node with many groups starts. Each election makes every voter
 * persist a vote, which blocks the voter's event loop. If all groups campaigned simultaneously on a
 * slow disk, the replies would arrive after the next election timeout, and no group would ever
 * elect a leader. Confined to the node's event loop thread.
 */
final class ElectionRateLimiter {
  /**
   * The interval between elections, as a multiple of the time to persist a vote. Three nodes that
   * start elections at this rate can just keep up with each other's votes.
   */
  private static final int VOTES_BETWEEN_ELECTIONS = 3;

  /** Caps each sample, so that one slow write does not delay later elections for long. */
  private static final long MAX_VOTE_NANOS = 20_000_000L;

  /** How long storing a vote takes, as a moving average. */
  private long voteNanos = 1_000_000L;

  private long nextStartNanos = Long.MIN_VALUE;

  void recordWrite(long durationNanos) {
    voteNanos = (voteNanos + Math.min(durationNanos, MAX_VOTE_NANOS)) / 2;
  }

  /** Reserves and returns the time at which a replica may start an election, in call order. */
  long reserve(long nowNanos) {
    long startNanos = Math.max(nowNanos, nextStartNanos);
    nextStartNanos = startNanos + VOTES_BETWEEN_ELECTIONS * voteNanos;
    return startNanos;
  }
}
