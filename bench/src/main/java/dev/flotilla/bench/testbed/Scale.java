package dev.flotilla.bench.testbed;

/** The amounts of a run. A quick run shrinks them all, and only shows that the parts work. */
public record Scale(int rounds, boolean quick) {
  /** Operations in flight. */
  public static final int CLIENTS = 64;

  /** The keys and values that most experiments use. */
  public static final int KEYS = 100_000;

  public static final int VALUE_BYTES = 128;

  private static final int QUICK_DIVISOR = 50;

  public int seconds(int full) {
    return quick ? 2 : full;
  }

  public int count(int full) {
    return quick ? Math.ceilDiv(full, QUICK_DIVISOR) : full;
  }
}
