package dev.flotilla.redis.large;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.LoopFutures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the items, such as locks or writes, of a transaction that is too large for one log entry to
 * the Raft groups that own their slots. The items travel in steps, which are idempotent requests of
 * bounded size. Each group receives one step at a time, so that other clients' commands can run in
 * between. Items that a group cannot accept are partitioned again after a backoff, so that the
 * delivery follows failovers and slot migrations.
 */
abstract class StepDelivery<T> {
  /** The time without a successful step after which the delivery fails, plus network latency. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The size of a step, which a group applies in a few milliseconds. */
  private static final int STEP_BYTES = TxnLimits.LARGE_STEP_BYTES / 16;

  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final KvService router;

  private final EngineEnvironment environment;
  private final int maxRecordsPerStep;
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();
  private List<T> postponed = new ArrayList<>();
  private int busyGroups;
  private int backoffs;
  private long lastSuccessNanos;

  /** Whether some step with an unknown outcome may have taken effect, or still may. */
  boolean inDoubt;

  StepDelivery(KvService router, EngineEnvironment environment, int maxRecordsPerStep) {
    this.router = router;
    this.environment = environment;
    this.maxRecordsPerStep = maxRecordsPerStep;
  }

  abstract int slotOf(T item);

  /** Returns the number of bytes that a group writes for the item. */
  long bytesOf(T item) {
    return 0;
  }

  /**
   * Builds the request for some items. This method and {@link #accept} may throw {@link
   * AttemptFailure}, which ends the current attempt to run the transaction.
   */
  abstract StepRequest step(List<T> items, int slot);

  /** Processes the result of a step, and returns how many of the leading items are done. */
  int accept(List<T> items, CommandResult result) {
    return items.size();
  }

  void onSending(int group) {}

  /** Called when a step that was sent to the group has reached a state machine. */
  void onAnswered(int group) {}

  /** Sends the item again after a pause. */
  final void postpone(T item) {
    postponed.add(item);
  }

  final CompletableFuture<Boolean> send(List<T> items) {
    lastSuccessNanos = environment.nanoTime();
    runGuarded(() -> partitionAndSend(items));
    return done;
  }

  private void runGuarded(Runnable work) {
    try {
      if (!done.isDone()) {
        work.run();
      }
    } catch (RuntimeException e) {
      done.completeExceptionally(e);
    }
  }

  /**
   * Partitions the items by group and starts sending. The items are sorted by slot, because a group
   * keeps one lock record per transaction and slot, and each step should update few of them.
   */
  private void partitionAndSend(List<T> items) {
    Map<Integer, List<T>> bySlot = new TreeMap<>();
    items.forEach(item -> bySlot.computeIfAbsent(slotOf(item), _ -> new ArrayList<>()).add(item));
    SlotTable slots = router.slots();
    Map<Integer, List<T>> byGroup = new TreeMap<>();
    bySlot.forEach((slot, slotItems) ->
        byGroup.computeIfAbsent(slots.groupOf(slot), _ -> new ArrayList<>()).addAll(slotItems));
    busyGroups = byGroup.size() + 1;
    byGroup.values().forEach(queue -> sendStep(queue, 0));
    endGroup();
  }

  /** Larger steps take less CPU time and fewer round trips, but small requests wait behind each. */
  private int stepBytes() {
    if (!environment.admission().hasSmallRequests()) {
      return TxnLimits.LARGE_STEP_BYTES;
    }
    return ClusterTimeouts.latencyAllowanceNanos(router) > 0 ? 4 * STEP_BYTES : STEP_BYTES;
  }

  /** Returns the most records of the next step. Small ones cost reads rather than bytes. */
  final int stepRecords() {
    return stepBytes() == STEP_BYTES
        ? Math.min(maxRecordsPerStep, TxnLimits.HEAVY_STEP_RECORDS)
        : maxRecordsPerStep;
  }

  private void sendStep(List<T> queue, int from) {
    if (from == queue.size()) {
      endGroup();
      return;
    }
    int maxBytes = stepBytes();
    int maxRecords = stepRecords();
    int to = from + 1;
    for (long bytes = bytesOf(queue.get(from)); to < queue.size() && to - from < maxRecords; to++) {
      bytes += bytesOf(queue.get(to));
      if (bytes > maxBytes) {
        break;
      }
    }
    List<T> items = queue.subList(from, to);
    StepRequest step = step(items, slotOf(items.getFirst()));
    int group = step.group(router.slots());
    onSending(group);
    LoopFutures.thenAccept(
        router.executeStep(step, ClusterTimeouts.callOptions(router)),
        environment.loop(),
        answer -> {
          if (answer instanceof StepAnswer) {
            onAnswered(group);
          }
          runGuarded(() -> onResponse(queue, from, items, answer));
        });
  }

  private void onResponse(List<T> queue, int from, List<T> items, GroupAnswer answer) {
    inDoubt |= answer instanceof StepAnswer step ? step.inDoubt() : answer.outcome().isUnknown();
    Failed failure = transientFailureOf(answer);
    if (failure == null) {
      lastSuccessNanos = environment.nanoTime();
      sendStep(queue, from + accept(items, ((StepAnswer) answer).result()));
    } else if (environment.nanoTime() - lastSuccessNanos
        > TIMEOUT_NANOS + ClusterTimeouts.latencyAllowanceNanos(router)) {
      throw new AttemptFailure(AttemptFailure.Kind.TIMED_OUT, failure);
    } else {
      postponed.addAll(queue.subList(from, queue.size()));
      endGroup();
    }
  }

  /** Returns null on success, or the failure if a retry may succeed. Otherwise throws. */
  @Nullable Failed transientFailureOf(GroupAnswer answer) {
    if (answer instanceof StepAnswer step) {
      RetryReason reason = step.retryReason();
      if (reason != null) {
        return Failed.notApplied(step.group(), step.term(), reason.code(), reason.message());
      }
      // IN_PROGRESS means that work remains, which accept() handles.
      if (!step.isOk() && step.result().getStatus() != Status.STATUS_IN_PROGRESS) {
        throw AttemptFailure.of(step);
      }
      return null;
    }
    Failed failed = (Failed) answer;
    if (failed.outcome().isUnknown()) {
      return Failed.notApplied(
          failed.group(), failed.term(), FailureCode.TIMEOUT, "a group did not answer");
    }
    if (!failed.code().retryable() || failed.isDiskFull()) {
      throw new AttemptFailure(failed);
    }
    return failed;
  }

  private void endGroup() {
    if (--busyGroups > 0) {
      return;
    }
    List<T> rest = postponed;
    postponed = new ArrayList<>();
    if (rest.isEmpty()) {
      done.complete(true);
    } else {
      long pauseNanos = Backoff.doubled(MIN_PAUSE_NANOS, MAX_PAUSE_NANOS, backoffs++);
      environment.after(
          pauseNanos, environment.loop(), () -> runGuarded(() -> partitionAndSend(rest)));
    }
  }
}
