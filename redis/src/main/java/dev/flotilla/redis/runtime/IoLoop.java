package dev.flotilla.redis.runtime;

import java.util.concurrent.Executor;

/** An event loop with sockets. It runs tasks in order, and never inside the call. */
public interface IoLoop extends Executor {
  /**
   * Runs the task after the input that is arriving now, so that more writes share a Raft round
   * (group commit). It never waits for input. Only the loop itself may call this.
   */
  default void afterPendingInput(Runnable task) {
    execute(task);
  }
}
