package dev.flotilla.raft.core.flow;

/**
 * Decides whether a learner has caught up (Raft thesis §4.2.1). Catching up is measured in rounds.
 * A round ends when the learner has the log as it was when the round began. Once a round takes no
 * longer than an election timeout, the learner lacks so little that, as a voter, it delays the
 * group for no longer than that.
 */
public final class CatchUp {
  private long targetIndex;
  private long startedNanos;
  private boolean lastRoundShort;

  public CatchUp(long lastIndex, long nowNanos) {
    targetIndex = lastIndex;
    startedNanos = nowNanos;
  }

  public void observe(long matchIndex, long lastIndex, long nowNanos, long electionTimeoutNanos) {
    if (matchIndex < targetIndex) {
      if (nowNanos - startedNanos > electionTimeoutNanos) {
        lastRoundShort = false; // the learner has fallen behind again
      }
      return;
    }
    lastRoundShort = nowNanos - startedNanos <= electionTimeoutNanos;
    targetIndex = lastIndex;
    startedNanos = nowNanos;
  }

  public boolean isDone() {
    return lastRoundShort;
  }
}
