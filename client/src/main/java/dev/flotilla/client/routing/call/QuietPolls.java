package dev.flotilla.client.routing.call;

/**
 * Says when the watches of a group have had no news for so long that its leader needs a check: one
 * that is cut off from its group still answers them. A long poll checks the leader while it waits,
 * but short ones end before that. Thread-safe.
 */
final class QuietPolls {
  private long newestIndex;
  private boolean quiet;
  private long quietSinceNanos;

  /**
   * Notes the end of a poll, and returns whether to check the leader now.
   *
   * @param index of its answer; 0 = none
   */
  synchronized boolean ended(long index, long nowNanos) {
    if (index > newestIndex) {
      newestIndex = index;
      quiet = false;
    } else if (!quiet) {
      quiet = true;
      quietSinceNanos = nowNanos;
    } else if (nowNanos - quietSinceNanos >= Waiting.POLL_CHECK_NANOS) {
      quietSinceNanos = nowNanos;
      return true;
    }
    return false;
  }

  synchronized void leaderChecked() {
    quiet = false;
  }
}
