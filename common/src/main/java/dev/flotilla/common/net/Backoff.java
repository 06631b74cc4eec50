package dev.flotilla.common.net;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff for connection attempts, with a factor of 1.5 and a cap. A jitter of 25%
 * keeps the peers of a restarted node from all reconnecting simultaneously. Not thread-safe.
 */
public final class Backoff {
  private final long firstNanos;
  private final long maxNanos;
  private final RandomGenerator random;
  private long nominalNanos;

  /** Creates a backoff with the given initial and maximum delays, both before jitter. */
  public Backoff(long firstNanos, long maxNanos, RandomGenerator random) {
    if (firstNanos <= 0 || maxNanos < firstNanos) {
      throw new IllegalArgumentException("back-off from " + firstNanos + " to " + maxNanos + " ns");
    }
    this.firstNanos = firstNanos;
    this.maxNanos = maxNanos;
    this.random = random;
    this.nominalNanos = firstNanos;
  }

  /**
   * Returns {@code first} doubled {@code times} times, but at most {@code max}. This form has no
   * state or jitter, for callers that count their own attempts. A negative count is taken as 0.
   */
  public static long doubled(long first, long max, int times) {
    int shift = Math.max(0, times);
    return shift < Long.numberOfLeadingZeros(first) ? Math.min(max, first << shift) : max;
  }

  /** Returns a random value from half of {@link #doubled} to all of it ("equal jitter"). */
  public static long jittered(long first, long max, int times, RandomGenerator random) {
    long half = doubled(first, max, times) / 2;
    return half + random.nextLong(half + 1);
  }

  /** How long to wait before the next attempt, in nanoseconds. */
  public long nextNanos() {
    long nominal = nominalNanos;
    nominalNanos = Math.min(maxNanos, nominal + nominal / 2 + 1);
    return nominal - nominal / 4 + random.nextLong(nominal / 2 + 1);
  }

  /** Resets the delay to its initial value, after a successful attempt. */
  public void reset() {
    nominalNanos = firstNanos;
  }
}
