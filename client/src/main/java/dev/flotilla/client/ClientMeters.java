package dev.flotilla.client;

import dev.flotilla.client.queue.QueueEvents;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.task.Tasks;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reports the metrics of requests and jobs to Micrometer's global registry. This class is loaded
 * only if Micrometer is on the class path.
 */
final class ClientMeters implements RouterEvents {
  private static final String TASK_FAILURES = "flotilla.client.task.failures";

  /** The workers of one queue share its gauge, because a registry keeps only the first. */
  private static final Map<String, AtomicLong> OLDEST_READY_MILLIS = new ConcurrentHashMap<>();

  private final Map<Op, Map<OutcomeCode, Timer>> requests = new HashMap<>();
  private final Map<RetryReason, Counter> retries = new EnumMap<>(RetryReason.class);

  ClientMeters(MeterRegistry registry) {
    for (Op op : Op.withMetrics()) {
      Map<OutcomeCode, Timer> timers = new EnumMap<>(OutcomeCode.class);
      for (OutcomeCode outcome : OutcomeCode.values()) {
        timers.put(
            outcome,
            Timer.builder("flotilla.client.requests")
                .description("Time from call to response, including retries.")
                .tag("op", op.text())
                .tag("outcome", outcome.text())
                .register(registry));
      }
      requests.put(op, timers);
    }
    for (RetryReason reason : RetryReason.values()) {
      retries.put(
          reason,
          Counter.builder("flotilla.client.retries")
              .description("Retries of requests.")
              .tag("reason", reason.text())
              .register(registry));
    }
    // The counter is process-wide, and Micrometer warns if a second client registers it again.
    if (registry.find(TASK_FAILURES).functionCounter() == null) {
      countTaskFailures(registry);
    }
  }

  private static void countTaskFailures(MeterRegistry registry) {
    FunctionCounter.builder(
            TASK_FAILURES,
            Tasks.PROCESS,
            tasks -> tasks.failures().values().stream().mapToLong(Long::longValue).sum())
        .description("Failed runs of background tasks, such as the renewal of a lease.")
        .register(registry);
  }

  static QueueEvents ofQueue(String queue) {
    Map<QueueEvents.Result, Timer> timers = new EnumMap<>(QueueEvents.Result.class);
    for (QueueEvents.Result result : QueueEvents.Result.values()) {
      timers.put(
          result,
          Timer.builder("flotilla.client.jobs")
              .description("Time from the claim of a job until its result is stored.")
              .tag("queue", queue)
              .tag("outcome", result.name().toLowerCase(Locale.ROOT))
              .register(Metrics.globalRegistry));
    }
    AtomicLong oldest = OLDEST_READY_MILLIS.computeIfAbsent(queue, ClientMeters::registerOldest);
    return new QueueEvents(
        (result, nanos) ->
            Objects.requireNonNull(timers.get(result)).record(nanos, TimeUnit.NANOSECONDS),
        oldest::set);
  }

  private static AtomicLong registerOldest(String queue) {
    AtomicLong millis = new AtomicLong();
    TimeGauge.builder("flotilla.client.jobs.oldest", millis, TimeUnit.MILLISECONDS, AtomicLong::get)
        .description("How long the oldest ready job has waited.")
        .tag("queue", queue)
        .register(Metrics.globalRegistry);
    return millis;
  }

  static RouterEvents global() {
    return new ClientMeters(Metrics.globalRegistry);
  }

  @Override
  public void retried(int group, RetryReason reason) {
    Counter counter = retries.get(reason);
    if (counter != null) {
      counter.increment();
    }
  }

  @Override
  public void finished(Op op, GroupAnswer response, long durationNanos) {
    record(op, response, durationNanos);
  }

  /** Records a request that was rejected without being sent. */
  @Override
  public void refused(Op op, KvAnswer.Failed response) {
    record(op, response, 0);
  }

  private void record(Op op, GroupAnswer response, long durationNanos) {
    Timer timer = requests.getOrDefault(op, Map.of()).get(response.outcome());
    if (timer != null) {
      timer.record(durationNanos, TimeUnit.NANOSECONDS);
    }
  }
}
