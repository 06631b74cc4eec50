package dev.flotilla.balancer;

import dev.flotilla.common.task.Tasks;
import dev.flotilla.proto.health.v1.FailingTask;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;

/** Exports the failure metrics of a process's periodic tasks, on both balancers and nodes. */
public final class TaskMetrics {
  private TaskMetrics() {}

  /**
   * Registers the metrics. Tasks can be created at any time, so Prometheus callbacks list them at
   * each scrape, which Micrometer's counters cannot do.
   */
  public static void register(Tasks tasks, PrometheusRegistry registry, Labels labels) {
    CounterWithCallback.builder()
        .name("flotilla_task_failures")
        .help("Failed runs of a periodic task.")
        .constLabels(labels)
        .labelNames("task")
        .callback(row -> tasks.failures().forEach((name, count) -> row.call(count, name)))
        .register(registry);
    GaugeWithCallback.builder()
        .name("flotilla_task_failing")
        .help("Whether a periodic task keeps failing.")
        .constLabels(labels)
        .labelNames("task")
        .callback(row -> {
          List<String> failing = tasks.failing().stream().map(FailingTask::getName).toList();
          tasks.failures().keySet().forEach(name -> row.call(failing.contains(name) ? 1 : 0, name));
        })
        .register(registry);
  }
}
