package dev.flotilla.net;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff for connection attempts: factor 1.5, capped, with 25% jitter so that the
 * peers of a restarted node do not all reconnect at once. Not thread-safe.
 */
public final class Backoff {
  private final long firstNanos;
  private final long maxNanos;
  private final RandomGenerator random;
  private long nominalNanos;

  /**
   * @param firstNanos nominal length of the first pause
   * @param maxNanos nominal length that the pauses grow to
   */
  public Backoff(long firstNanos, long maxNanos, RandomGenerator random) {
    if (firstNanos <= 0 || maxNanos < firstNanos) {
      throw new IllegalArgumentException("back-off from " + firstNanos + " to " + maxNanos + " ns");
    }
    this.firstNanos = firstNanos;
    this.maxNanos = maxNanos;
    this.random = random;
    this.nominalNanos = firstNanos;
  }

  /** How long to wait before the next attempt, in nanoseconds. */
  public long nextNanos() {
    long nominal = nominalNanos;
    nominalNanos = Math.min(maxNanos, nominal + nominal / 2 + 1);
    return nominal - nominal / 4 + random.nextLong(nominal / 2 + 1);
  }

  /** Call after a successful attempt. */
  public void reset() {
    nominalNanos = firstNanos;
  }
}
