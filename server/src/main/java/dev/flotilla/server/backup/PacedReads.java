package dev.flotilla.server.backup;

import dev.flotilla.proto.task.NodeBudget;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Keeps a backup within the node's budget, by answering each read only after its rest. */
record PacedReads(LongSupplier nanoTime, NodeBudget budget, Delay delay) {

  interface Delay {
    void run(long nanos, Runnable task);
  }

  /** Reads on the caller's thread. No thread waits during the rest. */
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
