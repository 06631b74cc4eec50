package dev.flotilla.balancer.sizes;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.task.BackgroundBudget;
import dev.flotilla.proto.task.RequestRate;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Schedules a balancer's size scans, which total the sizes of stored keys, round-robin as
 * background work. Only one round (a set of concurrent requests, called steps, to different groups)
 * runs at a time, and rounds are throttled while clients keep a group busy. Any number of scans
 * therefore puts no more load on the nodes than a single scan. Thread-safe.
 */
final class SizeScanScheduler {
  interface Observer {
    /**
     * Called before each round. Returns the failure with which to abort the scan, or null to
     * continue.
     */
    KvAnswer.@Nullable Failed beforeRound();
  }

  private final KvService service;
  private final LongSupplier nanoTime;
  private final RouterEnvironment.Timer timer;
  private final IntSupplier minTimePercent;

  /**
   * The duty cycle of the scans, whose share of the time falls as the clients' request rate grows.
   */
  private final BackgroundBudget budget;

  /**
   * The unfinished scans, of which the head is running or scheduled. The queue needs no limit,
   * because each request for a scan first reserves part of the balancer's limited memory. Guarded
   * by the queue's own monitor.
   */
  private final Queue<QueuedScan> queue = new ArrayDeque<>();

  private record QueuedScan(
      SizeScan scan,
      CallOptions options,
      Observer observer,
      Map<Integer, RequestRate> rates,
      CompletableFuture<Optional<KvAnswer.Failed>> result) {}

  /**
   * Creates a scheduler.
   *
   * @param minTimePercent supplies the minimum percentage of time that scans get under load
   */
  SizeScanScheduler(
      KvService service,
      LongSupplier nanoTime,
      RouterEnvironment.Timer timer,
      IntSupplier minTimePercent) {
    this.service = service;
    this.nanoTime = nanoTime;
    this.timer = timer;
    this.minTimePercent = minTimePercent;
    this.budget = new BackgroundBudget(nanoTime);
  }

  /**
   * Queues a scan.
   *
   * @param options the options of each request to a group
   * @return a future of the scan's failure, which is empty on success; completing the future
   *     cancels the scan
   */
  CompletableFuture<Optional<KvAnswer.Failed>> run(
      SizeScan scan, CallOptions options, Observer observer) {
    QueuedScan queued =
        new QueuedScan(scan, options, observer, new HashMap<>(), new CompletableFuture<>());
    synchronized (queue) {
      queue.add(queued);
      if (queue.size() == 1) {
        scheduleFirst();
      }
    }
    return queued.result;
  }

  private void scheduleFirst() {
    QueuedScan first = queue.element();
    timer.after(budget.pauseNanos(), () -> runAndRotate(first));
  }

  private void runAndRotate(QueuedScan queued) {
    var _ =
        CompletableFuture.completedFuture(queued)
            .thenCompose(this::runRound)
            .whenComplete((_, error) -> {
              if (error != null) {
                queued.result.completeExceptionally(error);
              }
              rotate(queued);
            });
  }

  private void rotate(QueuedScan queued) {
    synchronized (queue) {
      queue.remove();
      queue.removeIf(waiting -> waiting.result.isDone());
      if (!queued.result.isDone()) {
        queue.add(queued);
      }
      if (!queue.isEmpty()) {
        scheduleFirst();
      }
    }
  }

  private CompletableFuture<Void> runRound(QueuedScan queued) {
    KvAnswer.Failed refusal = queued.result.isDone() ? null : queued.observer.beforeRound();
    if (refusal != null || queued.scan.isDone()) {
      queued.result.complete(Optional.ofNullable(refusal));
    }
    if (queued.result.isDone()) {
      return CompletableFuture.allOf();
    }
    long startNanos = nanoTime.getAsLong();
    List<SizeStep> steps = queued.scan.nextRound(service.slots());
    List<CompletableFuture<KvAnswer>> answers =
        steps.stream()
            .map(step -> service.execute(new KvRequest.Sizes(step), queued.options))
            .toList();
    // The responses arrive on an event loop, which aggregating them must not block.
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenRunAsync(
            () -> {
              for (int i = 0; i < steps.size(); i++) {
                add(queued, steps.get(i), answers.get(i).join());
              }
              chargeBudget(queued, nanoTime.getAsLong() - startNanos);
            },
            task -> timer.after(0, task));
  }

  private void add(QueuedScan queued, SizeStep step, KvAnswer answer) {
    if (answer instanceof KvAnswer.KeySizes(int group, _, SizeSums sums)) {
      queued.scan.add(step, sums);
      // Each response carries the group's counter of client requests, which measures its load.
      queued
          .rates
          .computeIfAbsent(group, _ -> new RequestRate(nanoTime))
          .observe(sums.getRequests());
    } else {
      queued.result.complete(Optional.of((KvAnswer.Failed) answer));
    }
  }

  private void chargeBudget(QueuedScan queued, long nanos) {
    double maxRequestRate =
        queued.rates.values().stream()
            .mapToDouble(rate -> rate.perSecond().orElse(0))
            .max()
            .orElse(0);
    budget.setFloorPercent(minTimePercent.getAsInt());
    budget.spend(nanos, maxRequestRate);
  }
}
