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

  /** Blocks a task of {@link #longTasks} until the event loop has completed the future. */
  void await(CompletableFuture<?> future);
}
