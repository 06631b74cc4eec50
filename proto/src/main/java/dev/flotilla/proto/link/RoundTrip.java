package dev.flotilla.proto.link;

import java.util.concurrent.TimeUnit;

/**
 * The shortest round trip of one connection in the last 30 seconds. Queues and pauses only add to a
 * round trip, so the shortest tells the distance. Time alone forgets nothing: a quiet connection
 * keeps its last six samples, so that one slow answer after a rest does not count as distance.
 *
 * <p>Only waits that serve speed may follow it. One thread adds samples, and any may read.
 */
public final class RoundTrip {
  /** Shorter round trips are those of one data centre, for which all fixed waits allow. */
  public static final long NEAR_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Smaller differences between two nodes are no reason to prefer one. */
  public static final long NEARER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** No link on earth is longer, so anything above is a fault that must not prolong waits. */
  public static final long MAX_DISTANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A sample for each such period keeps the figure current. */
  public static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int PERIODS = 6;

  /** The shortest sample of each period that had one; 0 = unused. */
  private final long[] shortest = new long[PERIODS];

  private int current;
  private long periodStartNanos;
  private volatile long nanos;

  /** Takes the time that an answer took. It may include work and waiting at either end. */
  public void add(long nowNanos, long tookNanos) {
    long sample = Math.max(1, tookNanos);
    if (nanos == 0 || nowNanos - periodStartNanos >= PERIOD_NANOS) {
      current = (current + 1) % PERIODS;
      periodStartNanos = nowNanos;
    } else if (sample >= shortest[current]) {
      return;
    }
    shortest[current] = sample;
    long least = sample;
    for (long other : shortest) {
      least = other == 0 ? least : Math.min(least, other);
    }
    nanos = least;
  }

  /** 0 before the first sample. */
  public long nanos() {
    return nanos;
  }

  /** The {@link #distance} of this connection. */
  public long distanceNanos() {
    return distance(nanos);
  }

  /** What a wait adds for each such round trip: nothing within a data centre, or while unknown. */
  public static long distance(long roundTripNanos) {
    return roundTripNanos < NEAR_NANOS ? 0 : Math.min(roundTripNanos, MAX_DISTANCE_NANOS);
  }
}
