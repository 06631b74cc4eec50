package dev.flotilla.server.node;

import dev.flotilla.raft.DurationStat;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.HashMap;
import java.util.Map;

/**
 * Collects the metrics for one Prometheus scrape of a node. Names get the prefix {@code flotilla_},
 * and labels are {@code node} and the {@code tags}. Each scrape fills a new registry, so stale
 * series, such as a former leader's per-peer metrics, disappear, and nothing needs to be registered
 * at startup.
 */
record MetricsPage(
    String node,
    Tags tags,
    PrometheusMeterRegistry registry,
    Map<String, HistogramSnapshot.Builder> histograms) {
  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final String PREFIX = "flotilla_";

  /** The exponent of the least bound. Bounds are powers of two in nanoseconds, 16 µs to 17 s. */
  private static final int FIRST_POWER = 14;

  private static final int LAST_POWER = 34;
  private static final double NANOS_PER_SECOND = 1e9;

  static MetricsPage of(String node) {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    registry.config().commonTags("node", node);
    return new MetricsPage(node, Tags.empty(), registry, new HashMap<>());
  }

  /** Returns a view of this page that attaches one more label to the metrics added through it. */
  MetricsPage withLabel(String label, String value) {
    return new MetricsPage(node, tags.and(label, value), registry, histograms);
  }

  void gauge(String name, String help, Number value) {
    Gauge.builder(PREFIX + name, () -> value).description(help).tags(tags).register(registry);
  }

  void gauge(String name, String help, boolean value) {
    gauge(name, help, value ? 1 : 0);
  }

  /** Adds a counter. The registry appends {@code _total} to the name. */
  void counter(String name, String help, Number value) {
    Counter.builder(PREFIX + name)
        .description(help)
        .tags(tags)
        .register(registry)
        .increment(value.doubleValue());
  }

  /**
   * Adds a histogram and appends {@code _duration_seconds} to its name. The buckets of {@code stat}
   * are exported directly, whereas a Micrometer timer would record each duration again.
   */
  void timer(String name, String help, DurationStat stat) {
    ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
    long count = 0;
    for (int power = 0; power < DurationStat.BUCKETS; power++) {
      if (power >= FIRST_POWER && power <= LAST_POWER) {
        buckets.bucket((1L << power) / NANOS_PER_SECOND, count);
        count = 0;
      }
      count += stat.inBucket(power);
    }
    buckets.bucket(Double.POSITIVE_INFINITY, count);
    Labels labels = Labels.of("node", node);
    for (Tag tag : tags) {
      labels = labels.add(tag.getKey(), tag.getValue());
    }
    histograms
        .computeIfAbsent(
            PREFIX + name + "_duration_seconds",
            full -> HistogramSnapshot.builder().name(full).help(help))
        .dataPoint(
            HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(buckets.build())
                .sum(stat.totalNanos() / NANOS_PER_SECOND)
                .build());
  }

  /** Finishes the page and returns it in the Prometheus text format. */
  String text() {
    histograms.values().forEach(each -> registry.getPrometheusRegistry().register(each::build));
    return registry.scrape(CONTENT_TYPE);
  }
}
