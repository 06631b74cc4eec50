package dev.flotilla.client.routing;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.proto.kv.v1.AbortAttempt;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Sends the steps through a router. What a group refuses is divided anew, by the newest layout. */
record RoutedLockSteps(Router router) implements LockSteps {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  @Override
  public CompletableFuture<Optional<List<SlotLock>>> abort(Attempt attempt, long timeoutNanos) {
    Command.Builder abort =
        Command.newBuilder().setAbort(AbortAttempt.newBuilder().setAttempt(attempt));
    return new Delivery<>(Attempt::getAnchorSlot, unused -> abort, timeoutNanos)
        .send(List.of(attempt))
        .thenApply(confirmed -> confirmed.map(answer -> answer.result().getLocksList()));
  }

  @Override
  public CompletableFuture<Boolean> resolve(
      Attempt attempt, List<SlotLock> locks, long timeoutNanos) {
    Function<List<SlotLock>, Command.Builder> resolve =
        some ->
            Command.newBuilder()
                .setResolve(Resolve.newBuilder().setAttempt(attempt).addAllLocks(some));
    return new Delivery<>(SlotLock::getSlot, resolve, timeoutNanos).confirm(locks);
  }

  @Override
  public CompletableFuture<Boolean> forget(List<Attempt> attempts, long timeoutNanos) {
    Function<List<Attempt>, Command.Builder> forget =
        some -> Command.newBuilder().setForget(Forget.newBuilder().addAllAttempts(some));
    return new Delivery<>(Attempt::getAnchorSlot, forget, timeoutNanos).confirm(attempts);
  }

  /**
   * Brings items to the owners of their slots. A future has the answer of one owner once all have
   * confirmed, and is empty if one has not.
   */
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

    CompletableFuture<Boolean> confirm(List<T> items) {
      return items.isEmpty()
          ? CompletableFuture.completedFuture(true)
          : send(items).thenApply(Optional::isPresent);
    }

    /**
     * @param items at least one
     */
    CompletableFuture<Optional<StepAnswer>> send(List<T> items) {
      SlotTable slots = router.slots();
      Map<Integer, List<T>> byOwner = new TreeMap<>();
      for (T item : items) {
        int owner = slots.groupOf(slotOf.applyAsInt(item));
        byOwner.computeIfAbsent(owner, unused -> new ArrayList<>()).add(item);
      }
      List<CompletableFuture<Optional<StepAnswer>>> sent = new ArrayList<>();
      for (List<T> owned : byOwner.values()) {
        for (int from = 0; from < owned.size(); from += TxnLimits.MAX_ATTEMPTS) {
          int to = Math.min(owned.size(), from + TxnLimits.MAX_ATTEMPTS);
          sent.add(sendToOwner(owned.subList(from, to)));
        }
      }
      return sent.stream()
          .reduce((one, other) -> one.thenCombine(other, (a, b) -> a.isPresent() ? b : a))
          .orElseThrow();
    }

    private CompletableFuture<Optional<StepAnswer>> sendToOwner(List<T> items) {
      StepRequest step =
          StepRequest.of(command.apply(items), slotOf.applyAsInt(items.getFirst()), false);
      return router
          .execute(step, deadlineNanos)
          .thenCompose(answer -> {
            if (answer instanceof StepAnswer confirmed && confirmed.isOk()) {
              return CompletableFuture.completedFuture(Optional.of(confirmed));
            }
            return mayPassLater(answer)
                ? sendAfterPause(items)
                : CompletableFuture.completedFuture(Optional.empty());
          });
    }

    private static boolean mayPassLater(GroupAnswer answer) {
      return answer instanceof StepAnswer refused
          ? refused.obstacle() != null
          : ((KvAnswer.Failed) answer).code().retryable();
    }

    private CompletableFuture<Optional<StepAnswer>> sendAfterPause(List<T> items) {
      long now = router.now();
      long pauseNanos = Math.clamp((now - startNanos) / 4, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
      if (deadlineNanos - now <= pauseNanos) {
        return CompletableFuture.completedFuture(Optional.empty());
      }
      CompletableFuture<List<T>> paused = new CompletableFuture<>();
      router.timer.after(pauseNanos, () -> paused.complete(items));
      return paused.thenCompose(this::send);
    }
  }
}
