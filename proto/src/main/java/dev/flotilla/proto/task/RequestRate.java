package dev.flotilla.proto.task;

import java.util.OptionalDouble;
import java.util.function.LongSupplier;

/** Computes a request rate from successive readings of a request counter. Not thread-safe. */
public final class RequestRate {
  private static final long SAMPLE_NANOS = 100_000_000L;

  private final LongSupplier nanoTime;
  private long lastNanos;
  private long lastCount = Long.MAX_VALUE;
  private OptionalDouble perSecond = OptionalDouble.empty();

  public RequestRate(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Records a reading. If the counter has been reset, the rate stays unchanged until the next
   * reading.
   */
  public void observe(long count) {
    long now = nanoTime.getAsLong();
    if (count >= lastCount) {
      if (now - lastNanos < SAMPLE_NANOS) {
        return;
      }
      perSecond = OptionalDouble.of((count - lastCount) * 1e9 / (now - lastNanos));
    }
    lastNanos = now;
    lastCount = count;
  }

  /** Returns the rate, or empty until two readings are at least 100 ms apart. */
  public OptionalDouble perSecond() {
    return perSecond;
  }
}
