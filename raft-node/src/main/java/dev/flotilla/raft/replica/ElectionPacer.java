package dev.flotilla.raft.replica;

/**
 * Spaces out the elections that a node with many groups starts. Each election makes every voter
 * store a vote, during which its loop waits. If all groups started at once on a slow disk, the
 * answers would come after the next timeout, and no group would ever find a leader. The loop's
 * thread only.
 */
final class ElectionPacer {
  /** Three nodes that start elections at this pace can just keep up with each other's votes. */
  private static final int VOTES_BETWEEN_ELECTIONS = 3;

  /** One hiccup of the disk must not hold up the elections that follow for long. */
  private static final long MAX_VOTE_NANOS = 20_000_000L;

  /** How long storing a vote takes, as a moving average. */
  private long voteNanos = 1_000_000L;

  private long nextTurnNanos = Long.MIN_VALUE;

  void voteStored(long tookNanos) {
    voteNanos = (voteNanos + Math.min(tookNanos, MAX_VOTE_NANOS)) / 2;
  }

  /** The time at which the caller may start an election. Turns are given in the order of calls. */
  long takeTurn(long nowNanos) {
    long turn = Math.max(nowNanos, nextTurnNanos);
    nextTurnNanos = turn + VOTES_BETWEEN_ELECTIONS * voteNanos;
    return turn;
  }
}
