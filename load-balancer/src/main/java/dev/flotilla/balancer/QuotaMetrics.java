package dev.flotilla.balancer;

import dev.flotilla.control.quota.QuotaStatus;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Exports the metrics of each storage quota. The values are cluster-wide, so all balancers export
 * the same values. The effective limit includes a quota's allowance.
 */
final class QuotaMetrics {
  private final PrometheusRegistry registry;
  private final Supplier<List<QuotaStatus>> quotas;

  private QuotaMetrics(PrometheusRegistry registry, Supplier<List<QuotaStatus>> quotas) {
    this.registry = registry;
    this.quotas = quotas;
  }

  static void register(PrometheusRegistry registry, Supplier<List<QuotaStatus>> quotas) {
    QuotaMetrics metrics = new QuotaMetrics(registry, quotas);
    metrics.gauge(
        "limit_bytes",
        "A quota's limit, including any allowance.",
        QuotaStatus::effectiveLimitBytes);
    metrics.gauge("used_bytes", "The bytes under a quota, in all groups.", QuotaStatus::usedBytes);
    metrics.gauge(
        "unevictable_bytes",
        "The bytes under a quota that eviction cannot free.",
        QuotaStatus::unevictableBytes);
    metrics.gauge("evicts", "Whether a quota evicts keys.", quota -> quota.evicts() ? 1 : 0);
    metrics.gauge("full", "Whether a quota refuses writes.", quota -> quota.full() ? 1 : 0);
    metrics.counter(
        "evicted_keys", "Keys that a quota has evicted, in all groups.", QuotaStatus::evictedKeys);
    metrics.counter(
        "refused_writes",
        "Writes that a quota has refused, whether sent through any balancer or directly.",
        QuotaStatus::refusedWrites);
  }

  private void gauge(String name, String help, ToDoubleFunction<QuotaStatus> value) {
    GaugeWithCallback.builder()
        .name("flotilla_quota_" + name)
        .help(help)
        .labelNames("quota")
        .callback(
            row -> quotas.get().forEach(each -> row.call(value.applyAsDouble(each), each.prefix())))
        .register(registry);
  }

  /**
   * Registers a counter. A quota is omitted until every group has reported its count, because a
   * partial sum would be too low and then appear to jump.
   */
  private void counter(String name, String help, ToDoubleFunction<QuotaStatus> value) {
    CounterWithCallback.builder()
        .name("flotilla_quota_" + name)
        .help(help)
        .labelNames("quota")
        .callback(row ->
            quotas.get().stream()
                .filter(each -> !each.counting())
                .forEach(each -> row.call(value.applyAsDouble(each), each.prefix())))
        .register(registry);
  }
}
