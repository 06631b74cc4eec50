package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.view.VisibleQuotas;
import dev.flotilla.control.quota.QuotaStatus;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The metrics of the storage quotas, for one reader. The values are cluster-wide, so all balancers
 * export the same values. The effective limit includes a quota's allowance.
 */
record QuotaMetrics(PrometheusRegistry registry, VisibleQuotas quotas) {

  static String scrape(VisibleQuotas quotas, String contentType) {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try {
      new QuotaMetrics(registry.getPrometheusRegistry(), quotas).register();
      return registry.scrape(contentType);
    } finally {
      registry.close();
    }
  }

  private void register() {
    gauge(
        "limit_bytes",
        "A quota's limit, including any allowance.",
        QuotaStatus::effectiveLimitBytes);
    gauge("used_bytes", "The bytes under a quota, in all groups.", QuotaStatus::usedBytes);
    gauge(
        "unevictable_bytes",
        "The bytes under a quota that eviction cannot free.",
        QuotaStatus::unevictableBytes);
    gauge("evicts", "Whether a quota evicts keys.", quota -> quota.evicts() ? 1 : 0);
    alertGauge("full", "Whether a quota refuses writes.", quota -> quota.full() ? 1 : 0);
    alertGauge(
        "unevictable_ratio",
        "The share of a quota's limit that eviction cannot free.",
        quota -> (double) quota.unevictableBytes() / quota.effectiveLimitBytes());
    counter(
        "evicted_keys", "Keys that a quota has evicted, in all groups.", QuotaStatus::evictedKeys);
    counter(
        "refused_writes",
        "Writes that a quota has refused, whether sent through any balancer or directly.",
        QuotaStatus::refusedWrites);
  }

  private void gauge(String name, String help, ToDoubleFunction<QuotaStatus> value) {
    gauge(name, help, value, List.of());
  }

  /**
   * Registers a gauge that also has the highest value of the hidden quotas, so that alerts fire.
   */
  private void alertGauge(String name, String help, ToDoubleFunction<QuotaStatus> value) {
    gauge(name, help, value, quotas.hidden());
  }

  private void gauge(
      String name, String help, ToDoubleFunction<QuotaStatus> value, List<QuotaStatus> hidden) {
    Map<String, Double> values =
        Stream.concat(quotas.shown().stream(), hidden.stream())
            .collect(Collectors.toMap(QuotaStatus::prefix, value::applyAsDouble, Math::max));
    GaugeWithCallback.builder()
        .name("flotilla_quota_" + name)
        .help(help)
        .labelNames("quota")
        .callback(row -> values.forEach((prefix, each) -> row.call(each, prefix)))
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
            quotas.shown().stream()
                .filter(each -> !each.counting())
                .forEach(each -> row.call(value.applyAsDouble(each), each.prefix())))
        .register(registry);
  }
}
