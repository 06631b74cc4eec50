package dev.flotilla.bench.targets;

/** The amounts of a run. A quick run shrinks them all, and only shows that the parts work. */
record Scale(int rounds, boolean quick) {
  /** Operations in flight. */
  static final int CLIENTS = 64;

  /** The keys and values that most experiments use. */
  static final int KEYS = 100_000;

  static final int VALUE_BYTES = 128;

  private static final int QUICK_DIVISOR = 50;

  int seconds(int full) {
    return quick ? 2 : full;
  }

  int count(int full) {
    return quick ? Math.ceilDiv(full, QUICK_DIVISOR) : full;
  }
}
