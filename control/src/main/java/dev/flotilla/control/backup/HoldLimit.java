package dev.flotilla.control.backup;

/**
 * How long leaders hold before they release themselves. Writes wait that long only when the
 * coordinator fails, so it is as short as lets cuts succeed. Thread-safe.
 */
final class HoldLimit {
  static final int MIN_MILLIS = 20;
  static final int MAX_MILLIS = 1_000;

  private int millis = MIN_MILLIS;

  synchronized int millis() {
    return millis;
  }

  /** A leader had released itself in a cut whose holds were answered in this time. */
  synchronized void tooShort(long roundMillis) {
    millis = (int) Math.min(MAX_MILLIS, 2 * Math.max(millis, roundMillis));
  }

  synchronized void sufficed(long roundMillis) {
    if (4 * roundMillis < millis) {
      millis = Math.max(MIN_MILLIS, millis * 3 / 4);
    }
  }
}
