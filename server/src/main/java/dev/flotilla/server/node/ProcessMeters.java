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
 * Meters of the process: memory, garbage collections, processor and open files. Nodes that share a
 * process share these meters, and each exports them.
 */
final class ProcessMeters implements MeterBinder {
  private static final class Shared {
    static final PrometheusMeterRegistry REGISTRY =
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    static {
      new ProcessMeters().bindTo(REGISTRY);
    }
  }

  /** Starts to count garbage collections. */
  static void begin() {
    Shared.REGISTRY.config();
  }

  static String scrape() {
    return Shared.REGISTRY.scrape(MetricsPage.CONTENT_TYPE);
  }

  @Override
  @SuppressWarnings("resource") // listens to collections until the process ends
  public void bindTo(MeterRegistry registry) {
    new JvmMemoryMetrics().bindTo(registry);
    new JvmGcMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
  }
}
