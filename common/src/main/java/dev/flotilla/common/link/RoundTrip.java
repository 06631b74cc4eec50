package dev.flotilla.common.link;

import java.util.concurrent.TimeUnit;

/**
 * A windowed minimum filter for the round-trip time of one connection over the last 30 seconds.
 * Queueing and pauses only add to a round trip, so the minimum estimates the propagation delay.
 * Samples are displaced only by newer samples: an idle connection keeps its last six, so that one
 * slow response after a pause is not mistaken for a long-distance link.
 *
 * <p>The estimate may tune only waits that affect performance, not correctness. One thread adds
 * samples, and any thread may read.
 */
public final class RoundTrip {
  /** Shorter round trips are within one data center, which all fixed timeouts allow for. */
  public static final long LOCAL_LIMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** The minimum difference in round-trip time for preferring one node to another. */
  public static final long MIN_DIFFERENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A longer round trip on a terrestrial link is a fault, and must not extend timeouts. */
  public static final long MAX_WAN_RTT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The length of one period of the window. One sample per period keeps the estimate current. */
  public static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int PERIODS = 6;

  /** The minimum sample of each period that had samples, or 0 for an unused entry. */
  private final long[] shortest = new long[PERIODS];

  private int current;
  private long periodStartNanos;
  private volatile long nanos;

  /** Adds a measured response time, which may include processing and queueing at either end. */
  public void add(long nowNanos, long elapsedNanos) {
    long sample = Math.max(1, elapsedNanos);
    if (nanos == 0 || nowNanos - periodStartNanos >= PERIOD_NANOS) {
      current = (current + 1) % PERIODS;
      periodStartNanos = nowNanos;
    } else if (sample >= shortest[current]) {
      return;
    }
    shortest[current] = sample;
    long min = sample;
    for (long other : shortest) {
      min = other == 0 ? min : Math.min(min, other);
    }
    nanos = min;
  }

  /** Returns the minimum round-trip time, or 0 before the first sample. */
  public long nanos() {
    return nanos;
  }

  /** Returns the {@link #wanRtt} of this connection. */
  public long wanRttNanos() {
    return wanRtt(nanos);
  }

  /**
   * Returns the time to add to a timeout for each round trip on a link. The result is 0 within a
   * data center, or if the round-trip time is unknown.
   */
  public static long wanRtt(long roundTripNanos) {
    return roundTripNanos < LOCAL_LIMIT_NANOS ? 0 : Math.min(roundTripNanos, MAX_WAN_RTT_NANOS);
  }
}
