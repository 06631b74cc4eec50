package dev.flotilla.balancer.view;

import dev.flotilla.balancer.load.RecentLoad;
import dev.flotilla.balancer.view.Traffic.Latency;
import dev.flotilla.balancer.view.Traffic.Rates;
import dev.flotilla.client.routing.GroupView;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Computes rates and latencies since the previous call, from the Prometheus meters. */
public final class TrafficMeter implements Supplier<Traffic> {
  private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

  private final MeterRegistry registry;
  private final IntSupplier inFlight;

  /** Supplies the operations that clients recently sent to all balancers. */
  private final Supplier<RecentLoad> clientLoad;

  private final LongSupplier nanoTime;

  // Guarded by this.
  private final Map<Meter.Id, Double> previousCounts = new HashMap<>();
  private final Set<Meter.Id> seenCounters = new HashSet<>();

  /** The operations that count as reads. */
  private static final Set<String> READS = Set.of("get", "scan", "mvcc_query", "mvcc_watch");

  private NavigableMap<Double, Double> previousBuckets = new TreeMap<>();
  private long lastNanos;

  public TrafficMeter(
      MeterRegistry registry,
      IntSupplier inFlight,
      Supplier<RecentLoad> clientLoad,
      LongSupplier nanoTime) {
    this.clientLoad = clientLoad;
    this.registry = registry;
    this.inFlight = inFlight;
    this.nanoTime = nanoTime;
    this.lastNanos = nanoTime.getAsLong();
  }

  @Override
  public synchronized Traffic get() {
    long now = nanoTime.getAsLong();
    double seconds = Math.max(1e-3, (now - lastNanos) / NANOS_PER_SECOND);
    lastNanos = now;
    Map<String, Double> perOp = new HashMap<>();
    Map<String, Rates> byGroup = new HashMap<>();
    for (Counter requests : registry.find("flotilla_balancer_requests").counters()) {
      double rate = increase(requests) / seconds;
      String op = tag(requests, "op");
      perOp.merge(op, rate, Double::sum);
      boolean read = READS.contains(op);
      byGroup.merge(
          tag(requests, "group"),
          read ? new Rates(rate, 0, 0) : new Rates(0, rate, 0),
          Rates::plus);
    }
    double failed = 0;
    for (Counter failures : registry.find("flotilla_balancer_failures").counters()) {
      if (tag(failures, "code").equals("wrong_type")) {
        // Not a failure: the dashboard's key browser gets this for every Redis collection.
        continue;
      }
      double rate = increase(failures) / seconds;
      // The total omits the metadata group's failures, which are not those of clients: only the
      // balancer itself calls that group, even at startup before the group has a leader.
      failed += tag(failures, "group").equals(GroupView.META) ? 0 : rate;
      byGroup.merge(tag(failures, "group"), new Rates(0, 0, rate), Rates::plus);
    }
    double retries = 0;
    for (Counter retried : registry.find("flotilla_balancer_retries").counters()) {
      retries += increase(retried) / seconds;
    }
    previousCounts.keySet().retainAll(seenCounters); // drops the counters of removed groups
    seenCounters.clear();
    return new Traffic(
        perOp, byGroup, failed, retries, inFlight.getAsInt(), latency(), clientLoad.get());
  }

  private static String tag(Meter meter, String name) {
    String value = meter.getId().getTag(name);
    return value == null ? "" : value;
  }

  private double increase(Counter counter) {
    double count = counter.count();
    seenCounters.add(counter.getId());
    Double before = previousCounts.put(counter.getId(), count);
    return before == null ? count : count - before;
  }

  private @Nullable Latency latency() {
    NavigableMap<Double, Double> current = new TreeMap<>();
    for (Timer timer : registry.find("flotilla_balancer_request_duration").timers()) {
      for (CountAtBucket bucket : timer.takeSnapshot().histogramCounts()) {
        current.merge(bucket.bucket(TimeUnit.MICROSECONDS), bucket.count(), Double::sum);
      }
      current.merge(Double.POSITIVE_INFINITY, (double) timer.count(), Double::sum);
    }
    NavigableMap<Double, Double> deltas = new TreeMap<>();
    current.forEach(
        (bound, count) -> deltas.put(bound, count - previousBuckets.getOrDefault(bound, 0.0)));
    previousBuckets = current;
    return deltas.isEmpty() || deltas.lastEntry().getValue() < 1 ? null : Latency.of(deltas);
  }
}
