package dev.flotilla.control.move;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO permit that lets only one move at a time freeze its slots. A gap follows each freeze, so
 * that key listings and new watches, which need all slots, find a moment in which none is frozen.
 * Correctness does not depend on this class.
 */
final class FreezePermit {
  /** After this time the permit passes on anyway, so that a stuck move does not block others. */
  private static final long MAX_HOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Waiter(CompletableFuture<@Nullable Void> granted, CompletableFuture<?> released) {}

  private final Timers timers;

  /** The waiters, at most one per running move. */
  private final Deque<Waiter> waiting = new ArrayDeque<>();

  private boolean taken;

  FreezePermit(Timers timers) {
    this.timers = timers;
  }

  /** Completes when the caller holds the permit. Completing {@code released} gives it up. */
  CompletableFuture<@Nullable Void> acquire(CompletableFuture<?> released) {
    Waiter waiter = new Waiter(new CompletableFuture<>(), released);
    waiting.add(waiter);
    if (!taken) {
      grantNext();
    }
    return waiter.granted();
  }

  private void grantNext() {
    Waiter waiter = waiting.poll();
    taken = waiter != null;
    if (waiter == null) {
      return;
    }
    long startNanos = timers.nanoTime();
    var _ =
        CompletableFuture.anyOf(waiter.released(), timers.sleep(MAX_HOLD_NANOS))
            .thenRun(() ->
                timers.after(
                    Math.min((timers.nanoTime() - startNanos) / 2, MAX_GAP_NANOS),
                    this::grantNext));
    waiter.granted().complete(null);
  }
}
