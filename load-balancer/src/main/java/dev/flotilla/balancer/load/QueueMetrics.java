package dev.flotilla.balancer.load;

import static java.util.stream.Collectors.joining;

import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.AdmissionQueue.Backlog;
import dev.flotilla.control.load.NearlyFullLimits;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Publishes the {@link AdmissionQueue}'s backlog, as metrics and to the {@link LimitMonitor}. The
 * balancer counts as the bottleneck if tasks wait for one of its event loops. Otherwise the groups
 * of the longest waiting request do.
 */
public final class QueueMetrics {
  /** The wait that counts as a full queue. */
  private static final long FULL_MILLIS = 250;

  private static final long BUSY_LOOP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final AdmissionQueue queue;
  private final List<? extends Executor> loops;
  private final LongSupplier nanoTime;
  private final IntFunction<String> groupNames;

  /** The moving average of the time that a task waits for each event loop. */
  private final AtomicLongArray loopDelayNanos;

  private volatile String bottleneck = "";

  public QueueMetrics(
      AdmissionQueue queue,
      List<? extends Executor> loops,
      LongSupplier nanoTime,
      IntFunction<String> groupNames) {
    this.queue = queue;
    this.loops = loops;
    this.nanoTime = nanoTime;
    this.groupNames = groupNames;
    this.loopDelayNanos = new AtomicLongArray(loops.size());
  }

  public void register(LimitMonitor limits, MeterRegistry registry) {
    limits.add(NearlyFullLimits.QUEUE, LimitMonitor.Kind.HELD, this::sample, () -> bottleneck);
    Gauge.builder("flotilla_balancer_queued", () -> queue.backlog().requests())
        .description("Requests that wait in the admission queue.")
        .register(registry);
    Gauge.builder(
            "flotilla_balancer_queue_wait_seconds", () -> queue.backlog().longestWaitNanos() / 1e9)
        .description("How long the oldest request in the admission queue has waited.")
        .register(registry);
    FunctionCounter.builder("flotilla_balancer_queue_refused", queue, AdmissionQueue::refusedCount)
        .description("Requests that left the admission queue without running.")
        .register(registry);
  }

  private LimitUse sample() {
    Backlog backlog = queue.backlog();
    boolean isLoopBusy =
        IntStream.range(0, loops.size()).anyMatch(i -> loopDelayNanos.get(i) > BUSY_LOOP_NANOS);
    String groups = backlog.groups().stream().limit(3).mapToObj(groupNames).collect(joining(", "));
    bottleneck = isLoopBusy ? "" : groups;
    IntStream.range(0, loops.size()).forEach(this::measureDelay);

    long millis = Math.min(FULL_MILLIS, TimeUnit.NANOSECONDS.toMillis(backlog.longestWaitNanos()));
    String caller = LimitUse.of(0, 1, backlog.unitsByCaller(), 1).caller();
    // Clients with short timeouts never wait for long, however overloaded the cluster is.
    String shedCaller = queue.takeShedCaller();
    if (shedCaller != null && millis < FULL_MILLIS) {
      millis = FULL_MILLIS;
      caller = shedCaller;
    }
    return new LimitUse(millis, FULL_MILLIS, caller, millis, FULL_MILLIS);
  }

  private void measureDelay(int loop) {
    long startNanos = nanoTime.getAsLong();
    Runnable task =
        () ->
            loopDelayNanos.accumulateAndGet(
                loop, nanoTime.getAsLong() - startNanos, (mean, last) -> (3 * mean + last) / 4);
    try {
      loops.get(loop).execute(task);
    } catch (RejectedExecutionException _) {
      // The balancer is stopping.
    }
  }
}
