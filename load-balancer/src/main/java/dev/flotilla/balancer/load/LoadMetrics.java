package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.proto.health.v1.HotSlotReport;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Exports the Prometheus metrics of this balancer's own operations, by protocol and by group. The
 * values are up to one second old.
 */
public final class LoadMetrics {
  private static final String PREFIX = "flotilla_balancer_";

  private final LoadCounter counter;
  private final Supplier<Layout> layout;
  private final PrometheusRegistry registry;

  private LoadMetrics(LoadCounter counter, Supplier<Layout> layout, PrometheusRegistry registry) {
    this.counter = counter;
    this.layout = layout;
    this.registry = registry;
  }

  /** Registers callback metrics, which read the existing counters and cost operations nothing. */
  public static void register(
      ClusterLoad load, Supplier<Layout> layout, PrometheusRegistry registry) {
    LoadMetrics metrics = new LoadMetrics(load.counter, layout, registry);
    metrics.registerProtocols();
    metrics.registerGroups();
    metrics
        .counter(
            "slow_operations",
            "Operations over the slow log's threshold, by their largest latency component.")
        .labelNames("cause")
        .callback(row ->
            Stream.of(LatencyPhase.values())
                .forEach(cause -> row.call(load.slowLog.total(cause), cause.text())))
        .register(registry);
  }

  private CounterWithCallback.Builder counter(String name, String help) {
    return CounterWithCallback.builder().name(PREFIX + name).help(help);
  }

  private void eachProtocol(BiConsumer<String, ProtocolCounts> action) {
    for (CallerProtocol protocol : CallerProtocol.values()) {
      action.accept(protocol.text(), counter.total(protocol));
    }
  }

  private void registerProtocols() {
    counter("operations", "Operations, counted as clients sent them.")
        .labelNames("protocol", "kind", "outcome")
        .callback(row ->
            eachProtocol((protocol, counts) -> {
              for (OperationOutcome outcome : OperationOutcome.values()) {
                row.call(
                    counts.calls(/* writes= */ false, outcome), protocol, "read", outcome.text());
                row.call(
                    counts.calls(/* writes= */ true, outcome), protocol, "write", outcome.text());
              }
            }))
        .register(registry);
    counter("operation_bytes", "Approximate bytes of operations and their responses.")
        .labelNames("protocol", "direction")
        .callback(row ->
            eachProtocol((protocol, counts) -> {
              row.call(counts.receivedBytes, protocol, "received");
              row.call(counts.sentBytes, protocol, "sent");
            }))
        .register(registry);
    registry.register((Collector) this::durations);
  }

  private HistogramSnapshot durations() {
    HistogramSnapshot.Builder histogram =
        HistogramSnapshot.builder()
            .name(PREFIX + "operation_duration_seconds")
            .help(
                "Time from an operation's arrival to its response, excluding a blocking command's wait.");
    double[] bounds =
        IntStream.range(0, LatencyBuckets.COUNT)
            .mapToDouble(LatencyBuckets::boundSeconds)
            .toArray();
    eachProtocol((protocol, counts) ->
        histogram.dataPoint(
            HistogramSnapshot.HistogramDataPointSnapshot.builder()
                .labels(Labels.of("protocol", protocol))
                .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, counts.latencies))
                .sum(counts.nanos() / 1e9)
                .build()));
    return histogram.build();
  }

  private List<GroupView> groups() {
    return layout.get().groups().stream().filter(group -> !group.isMeta()).toList();
  }

  private void registerGroups() {
    counter("key_operations", "Operations on a group's keys, one for each key; sampled under load.")
        .labelNames("group", "kind")
        .callback(row -> {
          for (GroupView group : groups()) {
            Sums sums = counter.total(group.id());
            row.call(Math.max(0, Math.round(sums.calls - sums.writes)), group.name(), "read");
            row.call(Math.round(sums.writes), group.name(), "write");
          }
        })
        .register(registry);
    registerHotSlotGauge(
        "hot_slot",
        "The number of a group's hot slot; -1 if there is none.",
        HotSlotReport::getSlot,
        -1);
    registerHotSlotGauge(
        "hot_slot_ratio",
        "Fraction of a group's operations that go to its hot slot; 0 if there is none.",
        HotSlotReport::getShare,
        0);
  }

  private void registerHotSlotGauge(
      String name, String help, ToDoubleFunction<HotSlotReport> value, double defaultValue) {
    GaugeWithCallback.builder()
        .name(PREFIX + name)
        .help(help)
        .labelNames("group")
        .callback(row -> {
          Map<Integer, Double> values =
              counter.window().hotSlots().stream()
                  .collect(Collectors.toMap(HotSlotReport::getGroup, value::applyAsDouble));
          groups()
              .forEach(
                  group -> row.call(values.getOrDefault(group.id(), defaultValue), group.name()));
        })
        .register(registry);
  }
}
