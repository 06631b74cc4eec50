package dev.flotilla.proto.task;

import java.util.function.LongSupplier;

/**
 * A duty-cycle throttle that limits background work to a share of the time. Each step is followed
 * by a pause in proportion to its cost. The share is 100% without client load, and falls to a
 * configurable floor as the request rate grows. Thread-safe.
 */
public final class BackgroundBudget {
  public static final int DEFAULT_PERCENT = 10;

  /** The request rate up to which background work is not throttled. */
  public static final int QUIET_PER_SECOND = 200;

  /**
   * The request rate at which the linearly falling share would reach zero, so that only the floor
   * remains.
   */
  public static final int BUSY_PER_SECOND = 1_000;

  /** The maximum pause, which ensures that work continues even after a step has stalled. */
  public static final long MAX_PAUSE_NANOS = 2_000_000_000L;

  private final LongSupplier nanoTime;
  private int floorPercent = DEFAULT_PERCENT;
  private long pauseUntilNanos;

  public BackgroundBudget(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.pauseUntilNanos = nanoTime.getAsLong();
  }

  /** Sets the minimum share of the time. A value of 100 disables throttling. */
  public synchronized void setFloorPercent(int percent) {
    floorPercent = Math.clamp(percent, 1, 100);
  }

  /**
   * Returns the share of the time allowed at the given request rate, which is greater than 0 and at
   * most 1.
   */
  public synchronized double share(double requestsPerSecond) {
    double idleShare = (BUSY_PER_SECOND - requestsPerSecond) / (BUSY_PER_SECOND - QUIET_PER_SECOND);
    return Math.clamp(idleShare, floorPercent / 100.0, 1);
  }

  /** Charges the cost of a step that has just finished. Idle time does not accumulate credit. */
  public synchronized void spend(long costNanos, double requestsPerSecond) {
    double pauseNanos = pauseNanos() + costNanos * (1 / share(requestsPerSecond) - 1);
    pauseUntilNanos = nanoTime.getAsLong() + Math.round(Math.min(pauseNanos, MAX_PAUSE_NANOS));
  }

  /** Returns how long the next step should wait. */
  public synchronized long pauseNanos() {
    return Math.max(0, pauseUntilNanos - nanoTime.getAsLong());
  }
}
