package dev.flotilla.server.backup;

import dev.flotilla.proto.task.NodeBudget;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Throttles a backup's file reads to the node's budget for background work, by delaying the
 * response to each read.
 */
record PacedReads(LongSupplier nanoTime, NodeBudget budget, Delay delay) {

  interface Delay {
    void run(long nanos, Runnable task);
  }

  /**
   * Runs the read on the caller's thread, and returns a future that completes after the throttling
   * delay. No thread blocks during the delay.
   */
  <T> CompletableFuture<T> read(long sentBytes, Callable<T> work) throws Exception {
    long startNanos = nanoTime.getAsLong();
    T result = work.call();
    long restNanos = budget.spend(nanoTime.getAsLong() - startNanos, sentBytes);
    if (restNanos == 0) {
      return CompletableFuture.completedFuture(result);
    }
    CompletableFuture<T> rested = new CompletableFuture<>();
    delay.run(restNanos, () -> rested.complete(result));
    return rested;
  }
}
