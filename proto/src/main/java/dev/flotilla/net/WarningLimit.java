package dev.flotilla.net;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Allows one warning a minute, so that clients cannot fill the log of a server. */
public final class WarningLimit {
  static final long INTERVAL_NANOS = 60_000_000_000L;

  private final LongSupplier nanoTime;
  private final AtomicLong lastNanos;

  public WarningLimit(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    lastNanos = new AtomicLong(nanoTime.getAsLong() - INTERVAL_NANOS);
  }

  /** Whether to log now. The caller that gets true must do so. */
  public boolean isDue() {
    long now = nanoTime.getAsLong();
    long last = lastNanos.get();
    return now - last >= INTERVAL_NANOS && lastNanos.compareAndSet(last, now);
  }
}
