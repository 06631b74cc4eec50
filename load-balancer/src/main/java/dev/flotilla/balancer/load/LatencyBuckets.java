package dev.flotilla.balancer.load;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The bucket bounds of the operation latency histogram. All balancers must use the same bounds,
 * because their histograms are merged.
 */
public final class LatencyBuckets {
  private static final long[] BOUND_MICROS = {
    25,
    50,
    100,
    250,
    500,
    1_000,
    2_000,
    5_000,
    10_000,
    25_000,
    50_000,
    100_000,
    250_000,
    500_000,
    1_000_000,
    2_500_000,
    5_000_000,
    10_000_000
  };

  /** The number of buckets. The last bucket has no upper bound. */
  static final int COUNT = BOUND_MICROS.length + 1;

  private LatencyBuckets() {}

  static int of(long nanos) {
    int bucket = 0;
    while (bucket < BOUND_MICROS.length && nanos > BOUND_MICROS[bucket] * 1_000) {
      bucket++;
    }
    return bucket;
  }

  /** Returns the sum of the per-bucket counts above a latency that is one of the bucket bounds. */
  static double sumAbove(double[] operations, long boundNanos) {
    return Arrays.stream(operations).skip(of(boundNanos) + 1L).sum();
  }

  static double boundSeconds(int bucket) {
    return bucket < BOUND_MICROS.length ? BOUND_MICROS[bucket] / 1e6 : Double.POSITIVE_INFINITY;
  }

  /** Converts per-bucket counts to cumulative counts, keyed by the upper bound in microseconds. */
  public static NavigableMap<Double, Double> cumulative(double[] operations) {
    NavigableMap<Double, Double> counts = new TreeMap<>();
    double sum = 0;
    for (int bucket = 0; bucket < operations.length; bucket++) {
      sum += operations[bucket];
      counts.put(boundSeconds(bucket) * 1e6, sum);
    }
    return counts;
  }
}
