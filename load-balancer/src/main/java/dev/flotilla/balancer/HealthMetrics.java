package dev.flotilla.balancer;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.health.HealthSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToIntFunction;

/** Exports gauges of each node's health as of the last poll. This class is thread-safe. */
final class HealthMetrics {
  private final Map<MultiGauge, ToIntFunction<HealthSummary>> gauges = new HashMap<>();

  private volatile Map<String, HealthSummary> nodes = Map.of();

  HealthMetrics(MeterRegistry registry) {
    addGauge(registry, "score", "Each node's health, from 0 to 100.", HealthSummary::score);
    addGauge(
        registry,
        "degraded",
        "Whether a node is too unhealthy to be a leader.",
        hasState("degraded"));
    addGauge(
        registry,
        "suspect",
        "Whether a node is unresponsive, but does not count as dead yet.",
        hasState("suspect"));
    addGauge(
        registry,
        "dead",
        "Whether a node has been unresponsive long enough to count as dead.",
        hasState("dead"));
  }

  private static ToIntFunction<HealthSummary> hasState(String state) {
    return health -> health.state().equals(state) ? 1 : 0;
  }

  private void addGauge(
      MeterRegistry registry, String name, String help, ToIntFunction<HealthSummary> value) {
    gauges.put(
        MultiGauge.builder("flotilla_health_" + name).description(help).register(registry), value);
  }

  /** Adopts a new view. The registrations change only when nodes are added or removed. */
  synchronized void update(ClusterView view) {
    Map<String, HealthSummary> newest = new HashMap<>();
    view.health()
        .forEach((id, health) -> view.node(id).ifPresent(node -> newest.put(node.name(), health)));
    nodes = newest;
    gauges.forEach((gauge, value) ->
        gauge.register(
            newest.keySet().stream()
                .<Row<?>>map(name -> Row.of(Tags.of("node", name), () -> read(name, value)))
                .toList()));
  }

  private double read(String node, ToIntFunction<HealthSummary> value) {
    HealthSummary health = nodes.get(node);
    return health == null ? Double.NaN : value.applyAsInt(health);
  }
}
