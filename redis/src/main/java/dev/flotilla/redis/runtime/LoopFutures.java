package dev.flotilla.redis.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Utilities that pass work and results between threads with {@link CompletableFuture}. Every method
 * takes an explicit executor, so the common pool is never used.
 */
public final class LoopFutures {
  private LoopFutures() {}

  /**
   * Returns a future that completes like the given one, but in a later task on the event loop. Must
   * be called from that loop.
   */
  public static <T> CompletableFuture<T> toLoop(CompletableFuture<T> future, Executor loop) {
    CompletableFuture<T> inLoop = new CompletableFuture<>();
    var unused =
        future.whenComplete((result, failure) ->
            loop.execute(() -> {
              if (failure == null) {
                inLoop.complete(result);
              } else {
                inLoop.completeExceptionally(failure);
              }
            }));
    return inLoop;
  }

  /** Runs the work on the executor. The future completes even after an {@link Error}. */
  public static CompletableFuture<Void> run(Runnable work, Executor executor) {
    CompletableFuture<Boolean> start = new CompletableFuture<>();
    CompletableFuture<Void> done = start.thenRun(work);
    executor.execute(() -> start.complete(true));
    return done;
  }

  /**
   * Passes the future's value to {@code next} in a task on the executor. That task throws if the
   * future failed.
   */
  public static <T> void thenAccept(
      CompletableFuture<T> future, Executor executor, Consumer<T> next) {
    var _ = future.whenComplete((_, _) -> executor.execute(() -> next.accept(future.resultNow())));
  }

  /** Repeats an asynchronous step on the event loop until the step returns false or fails. */
  public static CompletableFuture<?> repeat(
      Executor loop, Supplier<CompletableFuture<Boolean>> step) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    repeat(loop, step, done);
    return done;
  }

  private static void repeat(
      Executor loop, Supplier<CompletableFuture<Boolean>> step, CompletableFuture<Boolean> done) {
    var _ =
        CompletableFuture.completedFuture(true)
            .thenCompose(_ -> step.get())
            .whenComplete((again, failure) -> {
              if (failure != null) {
                done.completeExceptionally(failure);
              } else if (again) {
                loop.execute(() -> repeat(loop, step, done));
              } else {
                done.complete(true);
              }
            });
  }
}
