package dev.flotilla.balancer;

import dev.flotilla.control.operations.Site;
import dev.flotilla.control.operations.SiteRoundTrip;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Exports the metrics of each site. A site is listed if the placement setting {@code sites} names
 * it. The values describe the whole cluster, as observed by this balancer.
 */
final class SiteMetrics {
  private final PrometheusRegistry registry;
  private final Supplier<List<Site>> sites;

  private SiteMetrics(PrometheusRegistry registry, Supplier<List<Site>> sites) {
    this.registry = registry;
    this.sites = sites;
  }

  static void register(PrometheusRegistry registry, Supplier<List<Site>> sites) {
    SiteMetrics metrics = new SiteMetrics(registry, sites);
    metrics.gauge(
        "survives_loss",
        "Whether every group would stay available if a site were lost.",
        site -> site.survivesLoss() ? 1 : 0);
    metrics.gauge(
        "majority_groups",
        "Groups that have a majority of their voters in a site, whose loss may then lose writes.",
        site -> site.majorityOf().size());
    metrics.gauge("leaders", "Groups whose leader is in a site.", Site::leaders);
    metrics.gauge(
        "listed",
        "Whether a zone with nodes is listed in the setting sites.",
        site -> site.listed() ? 1 : 0);
  }

  static void registerRoundTrips(
      PrometheusRegistry registry, Supplier<List<SiteRoundTrip>> roundTrips) {
    GaugeWithCallback.builder()
        .name("flotilla_site_round_trip_seconds")
        .help("The shortest round trip between the nodes of two zones in the last 30 seconds.")
        .labelNames("from", "to")
        .callback(row ->
            roundTrips.get().forEach(it -> row.call(it.millis() / 1_000, it.from(), it.to())))
        .register(registry);
  }

  private void gauge(String name, String help, ToDoubleFunction<Site> value) {
    GaugeWithCallback.builder()
        .name("flotilla_site_" + name)
        .help(help)
        .labelNames("site")
        .callback(
            row -> sites.get().forEach(each -> row.call(value.applyAsDouble(each), each.name())))
        .register(registry);
  }
}
