package dev.flotilla.proto.task;

import java.util.function.LongSupplier;

/**
 * Keeps background work to a share of the time: each step earns a rest in proportion to what it
 * cost. The share is all of the time without clients, and falls to a floor as their requests grow.
 * Thread-safe.
 */
public final class BackgroundBudget {
  public static final int DEFAULT_PERCENT = 10;

  /** Fewer requests a second leave so much room that nothing holds back. */
  public static final int QUIET_PER_SECOND = 200;

  /** From this rate on, only the floor is left. */
  public static final int BUSY_PER_SECOND = 1_000;

  /** No rest is longer, so work goes on even after a step that has stalled. */
  public static final long MAX_REST_NANOS = 2_000_000_000L;

  private final LongSupplier nanoTime;
  private int floorPercent = DEFAULT_PERCENT;
  private long restUntilNanos;

  public BackgroundBudget(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.restUntilNanos = nanoTime.getAsLong();
  }

  /** With 100, nothing rests. */
  public synchronized void setFloorPercent(int percent) {
    floorPercent = Math.clamp(percent, 1, 100);
  }

  /** Above 0, and at most 1. */
  public synchronized double share(double requestsPerSecond) {
    double left = (BUSY_PER_SECOND - requestsPerSecond) / (BUSY_PER_SECOND - QUIET_PER_SECOND);
    return Math.clamp(left, floorPercent / 100.0, 1);
  }

  /** Charges a step that has just ended. Time without work earns no credit. */
  public synchronized void spend(long costNanos, double requestsPerSecond) {
    double restNanos = restNanos() + costNanos * (1 / share(requestsPerSecond) - 1);
    restUntilNanos = nanoTime.getAsLong() + Math.round(Math.min(restNanos, MAX_REST_NANOS));
  }

  /** How long the next step should wait. */
  public synchronized long restNanos() {
    return Math.max(0, restUntilNanos - nanoTime.getAsLong());
  }
}
