package dev.flotilla.proto.task;

import java.util.OptionalDouble;
import java.util.function.LongSupplier;

/** Turns readings of a count of requests into their rate. Not thread-safe. */
public final class RequestRate {
  private static final long SAMPLE_NANOS = 100_000_000L;

  private final LongSupplier nanoTime;
  private long sinceNanos;
  private long countThen = Long.MAX_VALUE;
  private OptionalDouble perSecond = OptionalDouble.empty();

  public RequestRate(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** A count that has started anew leaves the rate as it was, until the next reading. */
  public void observe(long count) {
    long now = nanoTime.getAsLong();
    if (count >= countThen) {
      if (now - sinceNanos < SAMPLE_NANOS) {
        return;
      }
      perSecond = OptionalDouble.of((count - countThen) * 1e9 / (now - sinceNanos));
    }
    sinceNanos = now;
    countThen = count;
  }

  /** Empty until two readings lie a tenth of a second apart. */
  public OptionalDouble perSecond() {
    return perSecond;
  }
}
