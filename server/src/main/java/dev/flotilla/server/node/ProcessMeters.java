package dev.flotilla.server.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/**
 * Process-wide metrics: memory, garbage collection, CPU and open files. Nodes that share a process
 * share these metrics, and each node exports them.
 */
final class ProcessMeters implements MeterBinder {
  private static final class Shared {
    static final PrometheusMeterRegistry REGISTRY =
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    static {
      new ProcessMeters().bindTo(REGISTRY);
    }
  }

  /** Forces initialization of the shared registry, which starts counting garbage collections. */
  static void initialize() {
    Shared.REGISTRY.config();
  }

  static String scrape() {
    return Shared.REGISTRY.scrape(MetricsPage.CONTENT_TYPE);
  }

  @Override
  @SuppressWarnings("resource") // The GC listener lives until the process exits.
  public void bindTo(MeterRegistry registry) {
    new JvmMemoryMetrics().bindTo(registry);
    new JvmGcMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
  }
}
