package dev.flotilla.bench.testbed;

/**
 * The size of a benchmark run. A quick run is a smoke test, with shorter durations and fewer keys.
 *
 * @param rounds how many times each system is measured
 */
public record Scale(int rounds, boolean quick) {
  /** The default number of concurrent clients, each with one operation in flight. */
  public static final int CLIENTS = 64;

  /** The number of keys that most experiments use. */
  public static final int KEYS = 100_000;

  public static final int VALUE_BYTES = 128;

  private static final int QUICK_DIVISOR = 50;

  /** Returns the seconds to use for a phase that lasts {@code full} seconds in a full run. */
  public int shortenIfQuick(int full) {
    return quick ? 2 : full;
  }

  /** Returns the number of items, such as keys, to use where a full run uses {@code full}. */
  public int reduceIfQuick(int full) {
    return quick ? Math.ceilDiv(full, QUICK_DIVISOR) : full;
  }
}
