package dev.flotilla.balancer.gate;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Slows callers that read large values in bulk, while the balancer has other requests to serve.
 * Limits on memory do not protect those: a reader that is fast enough stays within its share and
 * still takes all the processor. An otherwise idle balancer slows nobody. Thread-safe.
 */
final class BulkPacer {
  static final long CALLER_BYTES_PER_SECOND = 8 << 20;
  static final int BUSY_REQUESTS_PER_SECOND = 100;
  private static final long SECOND_NANOS = 1_000_000_000L;

  private final LongSupplier nanoTime;
  private final long originNanos;
  private final LongAdder requests = new LongAdder();

  // Guarded by this. Times count from the origin.
  private long countedSinceNanos;
  private boolean busy;

  BulkPacer(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.originNanos = nanoTime.getAsLong();
  }

  void countRequest() {
    requests.increment();
  }

  /** Books so many bytes for the caller, and returns how long it must wait before it reads them. */
  synchronized long delayNanos(Usage caller, int bytes) {
    long now = nanoTime.getAsLong() - originNanos;
    double seconds = (double) (now - countedSinceNanos) / SECOND_NANOS;
    if (seconds >= 1) {
      busy = requests.sumThenReset() / seconds >= BUSY_REQUESTS_PER_SECOND;
      countedSinceNanos = now;
    }
    if (!busy) {
      return 0;
    }
    long begin = Math.max(now, caller.bulkUntilNanos);
    caller.bulkUntilNanos = begin + bytes * SECOND_NANOS / CALLER_BYTES_PER_SECOND;
    return begin - now;
  }
}
