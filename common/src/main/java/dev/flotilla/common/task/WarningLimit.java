package dev.flotilla.common.task;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Limits a warning to once per minute, so that clients cannot flood a server's log. */
public final class WarningLimit {
  static final long INTERVAL_NANOS = 60_000_000_000L;

  private final LongSupplier nanoTime;
  private final AtomicLong lastNanos;

  public WarningLimit(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    lastNanos = new AtomicLong(nanoTime.getAsLong() - INTERVAL_NANOS);
  }

  /**
   * Returns whether the warning should be logged now. A result of true starts a new interval, so
   * the caller must then log it.
   */
  public boolean isDue() {
    long now = nanoTime.getAsLong();
    long last = lastNanos.get();
    return now - last >= INTERVAL_NANOS && lastNanos.compareAndSet(last, now);
  }
}
