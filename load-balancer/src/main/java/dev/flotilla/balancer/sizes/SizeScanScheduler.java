package dev.flotilla.balancer.sizes;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Schedules a balancer's {@link SizeScan}s round-robin as background work. Only one round runs at a
 * time, and the leaders hold its steps back while clients wait. Any number of scans therefore puts
 * no more load on the nodes than a single scan. Thread-safe.
 */
final class SizeScanScheduler {
  interface Observer {
    /** Called before each round. Returns the failure that aborts the scan, or null to continue. */
    KvAnswer.@Nullable Failed beforeRound();
  }

  private final KvService service;
  private final RouterEnvironment.Timer timer;

  /**
   * The unfinished scans, of which the head is running or scheduled. The queue needs no limit,
   * because each scan first reserves memory. Guarded by the queue's own monitor.
   */
  private final Queue<QueuedScan> queue = new ArrayDeque<>();

  private record QueuedScan(
      SizeScan scan,
      CallOptions options,
      Observer observer,
      CompletableFuture<Optional<KvAnswer.Failed>> result) {}

  SizeScanScheduler(KvService service, RouterEnvironment.Timer timer) {
    this.service = service;
    this.timer = timer;
  }

  /**
   * Queues a scan, whose requests to the groups each get the options. Returns a future of its
   * failure, which is empty on success. Completing the future cancels the scan.
   */
  CompletableFuture<Optional<KvAnswer.Failed>> run(
      SizeScan scan, CallOptions options, Observer observer) {
    QueuedScan queued = new QueuedScan(scan, options, observer, new CompletableFuture<>());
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
    timer.after(0, () -> runAndRotate(first));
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
            },
            task -> timer.after(0, task));
  }

  private void add(QueuedScan queued, SizeStep step, KvAnswer answer) {
    if (answer instanceof KvAnswer.KeySizes(_, _, SizeSums sums)) {
      queued.scan.add(step, sums);
    } else {
      queued.result.complete(Optional.of((KvAnswer.Failed) answer));
    }
  }
}
