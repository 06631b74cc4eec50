package dev.flotilla.redis.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Passes work between threads. Each method names its executor, so no pool is ever implied. */
public final class Handover {
  private Handover() {}

  /** Completes as the future does, but in a later task of the loop. Call it from the loop. */
  public static <T> CompletableFuture<T> toLoop(CompletableFuture<T> future, Executor loop) {
    CompletableFuture<T> inLoop = new CompletableFuture<>();
    var unused =
        future.whenComplete((result, bug) ->
            loop.execute(() -> {
              if (bug == null) {
                inLoop.complete(result);
              } else {
                inLoop.completeExceptionally(bug);
              }
            }));
    return inLoop;
  }

  /** The future also completes if the work throws an {@link Error}. */
  public static CompletableFuture<Void> run(Runnable work, Executor executor) {
    CompletableFuture<Boolean> start = new CompletableFuture<>();
    CompletableFuture<Void> done = start.thenRun(work);
    executor.execute(() -> start.complete(true));
    return done;
  }

  /** Passes the future's value on in a task of the executor, which throws if the future failed. */
  public static <T> void then(CompletableFuture<T> future, Executor executor, Consumer<T> next) {
    var _ = future.whenComplete((_, _) -> executor.execute(() -> next.accept(future.resultNow())));
  }

  /** Repeats an asynchronous step on the loop, until it yields false or fails. */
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
