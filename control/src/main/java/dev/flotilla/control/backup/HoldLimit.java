package dev.flotilla.control.backup;

/**
 * The adaptive timeout after which a leader stops holding writes for a {@link CutCoordinator}.
 * Writes wait for the full timeout only if the coordinator fails, so the timeout is kept just long
 * enough for cuts to succeed. Thread-safe.
 */
final class HoldLimit {
  static final int MIN_MILLIS = 20;
  static final int MAX_MILLIS = 1_000;

  private int millis = MIN_MILLIS;

  synchronized int millis() {
    return millis;
  }

  /** Raises the timeout after a hold expired. The leaders took {@code roundMillis} to respond. */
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
