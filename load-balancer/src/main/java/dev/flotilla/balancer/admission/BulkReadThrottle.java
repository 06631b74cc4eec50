package dev.flotilla.balancer.admission;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Throttles each caller's bulk reads of large values while the balancer is busy. Memory limits are
 * not enough, because a fast reader can stay within its share and use all CPU time. Thread-safe.
 */
final class BulkReadThrottle {
  static final long CALLER_BYTES_PER_SECOND = 8 << 20;
  static final int BUSY_REQUESTS_PER_SECOND = 100;
  private static final long SECOND_NANOS = 1_000_000_000L;

  private final LongSupplier nanoTime;
  private final long originNanos;
  private final LongAdder requests = new LongAdder();

  // Guarded by this. Times are relative to originNanos.
  private long windowStartNanos;
  private boolean busy;

  BulkReadThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.originNanos = nanoTime.getAsLong();
  }

  void countRequest() {
    requests.increment();
  }

  /** Charges the bytes to the caller and returns the delay before it may read them. */
  synchronized long delayNanos(Usage caller, int bytes) {
    long now = nanoTime.getAsLong() - originNanos;
    double seconds = (double) (now - windowStartNanos) / SECOND_NANOS;
    if (seconds >= 1) {
      busy = requests.sumThenReset() / seconds >= BUSY_REQUESTS_PER_SECOND;
      windowStartNanos = now;
    }
    if (!busy) {
      return 0;
    }
    long begin = Math.max(now, caller.nextBulkReadNanos);
    caller.nextBulkReadNanos = begin + bytes * SECOND_NANOS / CALLER_BYTES_PER_SECOND;
    return begin - now;
  }
}
