package dev.flotilla.server.backup;

import dev.flotilla.proto.task.NodeBudget;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Throttles a backup's file reads to the node's budget for background work, by delaying the
 * response to each read.
 */
record ThrottledReads(LongSupplier nanoTime, NodeBudget budget, Scheduler scheduler) {

  interface Scheduler {
    void schedule(long nanos, Runnable task);
  }

  /**
   * Runs the read on the caller's thread, and returns a future that completes after the throttling
   * delay. No thread blocks during the delay.
   */
  <T> CompletableFuture<T> read(long sentBytes, Callable<T> work) throws Exception {
    long startNanos = nanoTime.getAsLong();
    T result = work.call();
    // Charge the read's duration and size to the budget, which returns the required pause.
    long delayNanos = budget.spend(nanoTime.getAsLong() - startNanos, sentBytes);
    if (delayNanos == 0) {
      return CompletableFuture.completedFuture(result);
    }
    CompletableFuture<T> delayed = new CompletableFuture<>();
    scheduler.schedule(delayNanos, () -> delayed.complete(result));
    return delayed;
  }
}
