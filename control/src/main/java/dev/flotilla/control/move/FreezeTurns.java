package dev.flotilla.control.move;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets one move freeze at a time, with a gap after each, so that lists and new watches find a
 * moment in which no group is frozen. Safety does not depend on it.
 */
final class FreezeTurns {
  /** A move that is stuck must not hold up the others. */
  private static final long MAX_TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Waiter(CompletableFuture<@Nullable Void> turn, CompletableFuture<?> ended) {}

  private final Timers timers;

  /** One for each running move at most. */
  private final Deque<Waiter> waiting = new ArrayDeque<>();

  private boolean taken;

  FreezeTurns(Timers timers) {
    this.timers = timers;
  }

  /**
   * @param ended completes when the caller needs its turn no more
   */
  CompletableFuture<@Nullable Void> take(CompletableFuture<?> ended) {
    Waiter waiter = new Waiter(new CompletableFuture<>(), ended);
    waiting.add(waiter);
    if (!taken) {
      next();
    }
    return waiter.turn();
  }

  private void next() {
    Waiter waiter = waiting.poll();
    taken = waiter != null;
    if (waiter == null) {
      return;
    }
    long startNanos = timers.nanoTime();
    var _ =
        CompletableFuture.anyOf(waiter.ended(), timers.sleep(MAX_TURN_NANOS))
            .thenRun(() ->
                timers.after(
                    Math.min((timers.nanoTime() - startNanos) / 2, MAX_GAP_NANOS), this::next));
    waiter.turn().complete(null);
  }
}
