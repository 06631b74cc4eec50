package dev.flotilla.redis.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The thread pools for scripts and commands that are too expensive to run on an event loop. Either
 * executor may reject a task.
 */
public interface Workers {
  /** Returns the executor for scripts and large commands that take a fraction of a second. */
  Executor shortTasks();

  /** Returns the executor for longer tasks, which must not delay the short ones. */
  Executor longTasks();

  /**
   * Returns the executor for long tasks that hold locks. Writers wait for such a task, so the
   * executor starts it immediately or rejects it.
   */
  default Executor lockingTasks() {
    return longTasks();
  }

  /** Blocks a long task until the event loop has completed the future. */
  void await(CompletableFuture<?> future);
}
