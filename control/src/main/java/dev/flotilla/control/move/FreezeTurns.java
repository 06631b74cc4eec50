package dev.flotilla.control.move;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO permit that lets only one move (slot migration) at a time freeze its slots, which blocks
 * their requests for the handover. A gap follows each freeze, so that key listings and new watches
 * find a moment in which no group is frozen. Correctness does not depend on this class.
 */
final class FreezeTurns {
  /**
   * The time after which the permit passes to the next waiter anyway, so that a stuck move does not
   * block the others.
   */
  private static final long MAX_TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Waiter(CompletableFuture<@Nullable Void> turn, CompletableFuture<?> ended) {}

  private final Timers timers;

  /** The waiters, at most one per running move. */
  private final Deque<Waiter> waiting = new ArrayDeque<>();

  private boolean taken;

  FreezeTurns(Timers timers) {
    this.timers = timers;
  }

  /**
   * Returns a future that completes when the caller holds the permit.
   *
   * @param ended completes when the caller releases the permit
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
