package dev.flotilla.client.coordinator;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Sends the steps that end an attempt to the present owners of their slots. What a group refuses is
 * divided anew, by the newest layout. Thread-safe. Futures always complete normally, by the timeout
 * or shortly after, and tell whether every owner has confirmed.
 */
record RoutedLockSteps(StepRouter router) {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Applies the locks that have these numbers, and drops the attempt's others in these slots. */
  CompletableFuture<Boolean> resolve(Attempt attempt, List<SlotLock> locks, long timeoutNanos) {
    Function<List<SlotLock>, Command.Builder> resolve =
        some ->
            Command.newBuilder()
                .setResolve(Resolve.newBuilder().setAttempt(attempt).addAllLocks(some));
    return new Delivery<>(SlotLock::getSlot, resolve, timeoutNanos).send(locks);
  }

  /** Deletes decisions. All their locks must have been resolved. */
  CompletableFuture<Boolean> forget(List<Attempt> attempts, long timeoutNanos) {
    Function<List<Attempt>, Command.Builder> forget =
        some -> Command.newBuilder().setForget(Forget.newBuilder().addAllAttempts(some));
    return new Delivery<>(Attempt::getAnchorSlot, forget, timeoutNanos).send(attempts);
  }

  /** Brings items to the owners of their slots. A future tells whether all have confirmed. */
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

    CompletableFuture<Boolean> send(List<T> items) {
      SlotTable slots = router.slots();
      Map<Integer, List<T>> byOwner = new TreeMap<>();
      for (T item : items) {
        int owner = slots.groupOf(slotOf.applyAsInt(item));
        byOwner.computeIfAbsent(owner, unused -> new ArrayList<>()).add(item);
      }
      List<CompletableFuture<Boolean>> sent = new ArrayList<>();
      for (List<T> owned : byOwner.values()) {
        for (int from = 0; from < owned.size(); from += TxnLimits.MAX_ATTEMPTS) {
          int to = Math.min(owned.size(), from + TxnLimits.MAX_ATTEMPTS);
          sent.add(sendToOwner(owned.subList(from, to)));
        }
      }
      return sent.stream()
          .reduce(
              CompletableFuture.completedFuture(true),
              (all, one) -> all.thenCombine(one, Boolean::logicalAnd));
    }

    private CompletableFuture<Boolean> sendToOwner(List<T> items) {
      StepRequest step =
          StepRequest.of(command.apply(items), slotOf.applyAsInt(items.getFirst()), false);
      return router
          .execute(step, deadlineNanos)
          .thenCompose(answer -> {
            if (answer instanceof StepAnswer confirmed && confirmed.isOk()) {
              return CompletableFuture.completedFuture(true);
            }
            return mayPassLater(answer)
                ? sendAfterPause(items)
                : CompletableFuture.completedFuture(false);
          });
    }

    private static boolean mayPassLater(GroupAnswer answer) {
      return answer instanceof StepAnswer refused
          ? refused.obstacle() != null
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
      return paused.thenCompose(this::send);
    }
  }
}
