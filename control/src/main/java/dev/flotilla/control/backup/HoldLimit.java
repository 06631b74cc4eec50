package dev.flotilla.control.backup;

/**
 * The adaptive timeout for holds. While a coordinator takes a cut for a backup (one log position
 * per group, all at the same instant), each leader holds (blocks) writes until the coordinator
 * releases it or this timeout expires. Writes wait for the full timeout only if the coordinator
 * fails, so the timeout is kept just long enough for cuts to succeed. Thread-safe.
 */
final class HoldLimit {
  static final int MIN_MILLIS = 20;
  static final int MAX_MILLIS = 1_000;

  private int millis = MIN_MILLIS;

  synchronized int millis() {
    return millis;
  }

  /**
   * Raises the timeout after a hold expired before its release.
   *
   * @param roundMillis how long the leaders took to respond to the hold requests
   */
  synchronized void onHoldExpired(long roundMillis) {
    millis = (int) Math.min(MAX_MILLIS, 2 * Math.max(millis, roundMillis));
  }

  /** Lowers the timeout if a successful cut needed less than a quarter of it. */
  synchronized void onCutSucceeded(long roundMillis) {
    if (4 * roundMillis < millis) {
      millis = Math.max(MIN_MILLIS, millis * 3 / 4);
    }
  }
}
