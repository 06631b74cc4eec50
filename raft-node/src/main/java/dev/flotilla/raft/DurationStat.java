package dev.flotilla.raft;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** A histogram of durations with power-of-two buckets. Thread-safe. */
public final class DurationStat {
  public static final int BUCKETS = 64;

  private final AtomicLongArray buckets = new AtomicLongArray(BUCKETS);
  private final AtomicLong count = new AtomicLong();
  private final AtomicLong totalNanos = new AtomicLong();

  public void record(long nanos) {
    long duration = Math.max(0, nanos);
    buckets.incrementAndGet(BUCKETS - 1 - Long.numberOfLeadingZeros(duration | 1));
    totalNanos.addAndGet(duration);
    count.incrementAndGet();
  }

  public long count() {
    return count.get();
  }

  public long totalNanos() {
    return totalNanos.get();
  }

  /**
   * Returns the number of durations of at least {@code 2^power} and less than {@code 2^(power+1)}
   * nanoseconds. Bucket 0 also counts durations of 0.
   */
  public long inBucket(int power) {
    return buckets.get(power);
  }
}
