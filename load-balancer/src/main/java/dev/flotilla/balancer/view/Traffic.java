package dev.flotilla.balancer.view;

import dev.flotilla.balancer.load.LatencyBuckets;
import dev.flotilla.balancer.load.RecentLoad;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * The traffic through this balancer since the previous measurement. Rates are per second.
 *
 * @param perOp the request rate by operation name
 * @param byGroup the request rates by Raft group name
 * @param latency the latency percentiles of this balancer's requests to the groups, or null if none
 *     completed
 * @param clientLoad the operations that clients sent to all balancers in that time, before the
 *     balancers batched them into requests to the groups
 */
public record Traffic(
    Map<String, Double> perOp,
    Map<String, Rates> byGroup,
    double failed,
    double retries,
    int inFlight,
    @Nullable Latency latency,
    RecentLoad clientLoad) {

  public static final Traffic NONE =
      new Traffic(Map.of(), Map.of(), 0, 0, 0, null, RecentLoad.NONE);

  public Traffic {
    perOp = Map.copyOf(perOp);
    byGroup = Map.copyOf(byGroup);
  }

  /** Returns the latency of client operations at all balancers, or null if there were none. */
  public @Nullable Latency clientLatency() {
    NavigableMap<Double, Double> counts = LatencyBuckets.cumulative(clientLoad.latencies());
    return counts.isEmpty() || counts.lastEntry().getValue() == 0 ? null : Latency.of(counts);
  }

  /** Request rates per second. */
  public record Rates(double reads, double writes, double failed) {
    public static final Rates NONE = new Rates(0, 0, 0);

    Rates plus(Rates other) {
      return new Rates(reads + other.reads, writes + other.writes, failed + other.failed);
    }
  }

  /** Percentiles in microseconds. */
  public record Latency(long p50, long p99, long p999) {
    static Latency of(NavigableMap<Double, Double> counts) {
      return new Latency(quantile(counts, 0.5), quantile(counts, 0.99), quantile(counts, 0.999));
    }

    /**
     * Interpolates linearly, like Prometheus, in cumulative counts by the buckets' upper bounds.
     */
    private static long quantile(NavigableMap<Double, Double> counts, double quantile) {
      double rank = quantile * counts.lastEntry().getValue();
      double lower = 0;
      double below = 0;
      for (Map.Entry<Double, Double> bucket : counts.entrySet()) {
        if (bucket.getValue() >= rank && !bucket.getKey().isInfinite()) {
          double share = (rank - below) / Math.max(1e-9, bucket.getValue() - below);
          return Math.round(lower + share * (bucket.getKey() - lower));
        }
        if (!bucket.getKey().isInfinite()) {
          lower = bucket.getKey();
          below = bucket.getValue();
        }
      }
      return Math.round(lower);
    }
  }
}
