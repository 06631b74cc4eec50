package dev.flotilla.raft.node;

import dev.flotilla.raft.DurationStat;
import java.util.Arrays;

/**
 * The 99th percentile of the durations recorded in the last 30 to 60 seconds. The window is longer
 * if {@link #p99Nanos}, which advances it, is rarely called. Not thread-safe.
 */
final class RecentPercentile {
  private static final long ROTATION_NANOS = 30_000_000_000L;

  /** The histogram of all durations so far. */
  private final DurationStat stat;

  private long[] countsAtWindowStart = new long[DurationStat.BUCKETS];
  private long[] countsAtLastRotation = new long[DurationStat.BUCKETS];
  private long lastRotationNanos;

  RecentPercentile(DurationStat stat, long nowNanos) {
    this.stat = stat;
    this.lastRotationNanos = nowNanos;
  }

  /** Returns the percentile, interpolated within a bucket, or 0 if nothing was recorded. */
  long p99Nanos(long nowNanos) {
    long[] counts = new long[DurationStat.BUCKETS];
    Arrays.setAll(counts, stat::inBucket);
    if (nowNanos - lastRotationNanos >= ROTATION_NANOS) {
      countsAtWindowStart = countsAtLastRotation;
      countsAtLastRotation = counts;
      lastRotationNanos = nowNanos;
    }
    double rank = 0.99 * (Arrays.stream(counts).sum() - Arrays.stream(countsAtWindowStart).sum());
    double below = 0;
    long percentile = 0;
    for (int bucket = 0; bucket < counts.length - 1 && below < rank; bucket++) {
      long inBucket = counts[bucket] - countsAtWindowStart[bucket];
      if (inBucket > 0) {
        double fraction = Math.min(1, (rank - below) / inBucket);
        percentile = (long) ((1 + fraction) * (1L << bucket));
        below += inBucket;
      }
    }
    return percentile;
  }
}
