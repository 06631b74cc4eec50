package dev.flotilla.redis.runtime;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * An event loop that also performs socket I/O. Tasks run in submission order, and never
 * synchronously within {@link #execute}.
 */
public interface IoLoop extends Executor {
  /**
   * Runs the task after the loop has processed the input that is already available, so that more
   * writes share a Raft round. Never waits for further input. Must be called from the loop.
   */
  default void afterPendingInput(Runnable task) {
    execute(task);
  }

  /** Returns an executor, for any thread, that runs its tasks {@link #afterPendingInput}. */
  default Consumer<Runnable> batchingExecutor() {
    return task -> execute(() -> afterPendingInput(task));
  }
}
