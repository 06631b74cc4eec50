package dev.flotilla.client.history;

import dev.flotilla.client.routing.RouterEnvironment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/**
 * An event loop with a timer. The state of watches, locks and lease renewals is confined to such a
 * loop. The executor must run tasks one after another.
 */
public record TaskLoop(Executor executor, RouterEnvironment environment) implements Executor {
  private static final long RETRY_NANOS = 50_000_000L;

  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }

  public long nanoTime() {
    return environment.ticker().nanoTime();
  }

  public void after(long delayNanos, Runnable task) {
    environment.timer().after(delayNanos, () -> execute(task));
  }

  /** Runs a task after a short pause. */
  public void retry(Runnable task) {
    after(RETRY_NANOS, task);
  }

  /** Like {@link #retry}, but skips the pause if the attempt took longer than the pause. */
  public void retrySince(long startNanos, Runnable task) {
    if (nanoTime() - startNanos > RETRY_NANOS) {
      task.run();
    } else {
      retry(task);
    }
  }

  /** Like {@code whenCompleteAsync}, but the loop logs an exception from the action. */
  public <T> void whenDone(CompletableFuture<T> future, BiConsumer<T, Throwable> action) {
    var unused = future.whenComplete((value, error) -> execute(() -> action.accept(value, error)));
  }
}
