package dev.flotilla.client.coordinator;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Sends the clean-up steps of a two-phase commit attempt to the groups that currently own the
 * affected slots. A step lists items: locks to release, or commit decisions to delete. Items that a
 * group rejects are regrouped by the newest slot table and retried. Thread-safe. Futures always
 * complete normally, by the timeout or shortly after, with whether every owner has confirmed.
 */
record LockCleanup(StepRouter router) {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Releases an attempt's locks in the listed slots. The prepare phase has returned a number that
   * identifies each lock. A {@link SlotLock} with that number applies the lock's writes, and one
   * with any other number rolls them back. The step waits up to {@code maxDelayNanos} for another
   * request to its group.
   */
  CompletableFuture<Boolean> resolve(
      Attempt attempt, List<SlotLock> locks, long timeoutNanos, long maxDelayNanos) {
    Function<List<SlotLock>, Command.Builder> resolve =
        chunk ->
            Command.newBuilder()
                .setResolve(Resolve.newBuilder().setAttempt(attempt).addAllLocks(chunk));
    return new Delivery<>(SlotLock::getSlot, resolve, timeoutNanos).send(locks, maxDelayNanos);
  }

  /** Deletes the attempts' commit decisions. All their locks must have been resolved. */
  CompletableFuture<Boolean> forget(List<Attempt> attempts, long timeoutNanos) {
    Function<List<Attempt>, Command.Builder> forget =
        chunk -> Command.newBuilder().setForget(Forget.newBuilder().addAllAttempts(chunk));
    return new Delivery<>(Attempt::getAnchorSlot, forget, timeoutNanos)
        .send(attempts, /* maxDelayNanos= */ 0);
  }

  /** Sends items to the owners of their slots. */
  private final class Delivery<T> {
    private final ToIntFunction<T> slotOf;
    private final Function<List<T>, Command.Builder> command;
    private final long startNanos = router.now();
    private final long deadlineNanos;

    Delivery(
        ToIntFunction<T> slotOf, Function<List<T>, Command.Builder> command, long timeoutNanos) {
      this.slotOf = slotOf;
      this.command = command;
      this.deadlineNanos = startNanos + timeoutNanos;
    }

    CompletableFuture<Boolean> send(List<T> items, long maxDelayNanos) {
      SlotTable slots = router.slots();
      Map<Integer, List<T>> byOwner = new TreeMap<>();
      for (T item : items) {
        int owner = slots.groupOf(slotOf.applyAsInt(item));
        byOwner.computeIfAbsent(owner, unused -> new ArrayList<>()).add(item);
      }
      List<CompletableFuture<Boolean>> sent = new ArrayList<>();
      for (List<T> owned : byOwner.values()) {
        for (int from = 0; from < owned.size(); from += TxnLimits.MAX_CLEANUP_BATCH_SIZE) {
          int to = Math.min(owned.size(), from + TxnLimits.MAX_CLEANUP_BATCH_SIZE);
          List<T> chunk = owned.subList(from, to);
          sent.add(
              maxDelayNanos == 0
                  ? sendToOwner(chunk)
                  : router
                      .awaitRequest(slotOf.applyAsInt(chunk.getFirst()), maxDelayNanos)
                      .thenCompose(unused -> sendToOwner(chunk)));
        }
      }
      return sent.stream()
          .reduce(
              CompletableFuture.completedFuture(true),
              (all, one) -> all.thenCombine(one, Boolean::logicalAnd));
    }

    private CompletableFuture<Boolean> sendToOwner(List<T> items) {
      // One group owns all the slots, so the first can route the request.
      StepRequest step =
          StepRequest.of(
              command.apply(items), slotOf.applyAsInt(items.getFirst()), /* largeAnswer= */ false);
      return router
          .execute(step, deadlineNanos)
          .thenCompose(answer -> {
            if (answer instanceof StepAnswer confirmed && confirmed.isOk()) {
              return CompletableFuture.completedFuture(true);
            }
            return isRetryable(answer)
                ? sendAfterPause(items)
                : CompletableFuture.completedFuture(false);
          });
    }

    private static boolean isRetryable(GroupAnswer answer) {
      return answer instanceof StepAnswer refused
          ? refused.retryReason() != null
          : ((KvAnswer.Failed) answer).code().retryable();
    }

    private CompletableFuture<Boolean> sendAfterPause(List<T> items) {
      long now = router.now();
      long pauseNanos = Math.clamp((now - startNanos) / 4, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
      if (deadlineNanos - now <= pauseNanos) {
        return CompletableFuture.completedFuture(false);
      }
      CompletableFuture<List<T>> paused = new CompletableFuture<>();
      router.timer().after(pauseNanos, () -> paused.complete(items));
      return paused.thenCompose(due -> send(due, /* maxDelayNanos= */ 0));
    }
  }
}
