package dev.flotilla.client.routing.call;

/**
 * Detects when a group's watches, which poll for key changes, have seen no new log entry for so
 * long that the client should search for a newer leader. A leader that is partitioned from its
 * group still answers polls, but has no changes to report, so the watches would miss the new
 * leader's writes. The client already searches when a single poll has waited that long. Polls with
 * a shorter timeout end before then, so this class measures the idle time across polls.
 * Thread-safe.
 */
final class IdlePollDetector {
  private long newestIndex;
  private boolean idle;
  private long idleSinceNanos;

  /**
   * Records a poll's end at a log index, or 0 without a response. Returns whether to check the
   * leader now.
   */
  synchronized boolean onPollEnded(long index, long nowNanos, long intervalNanos) {
    if (index > newestIndex) {
      newestIndex = index;
      idle = false;
    } else if (!idle) {
      idle = true;
      idleSinceNanos = nowNanos;
    } else if (nowNanos - idleSinceNanos >= intervalNanos) {
      idleSinceNanos = nowNanos;
      return true;
    }
    return false;
  }

  synchronized void leaderChecked() {
    idle = false;
  }
}
