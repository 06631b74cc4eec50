package dev.flotilla.redis.read;

import dev.flotilla.client.routing.cache.RollCalls;
import java.util.concurrent.Executor;

/** The loop of a process that has only one thread. */
public record SingleLoop(RollCalls cache, Executor executor) implements ReadLoop {
  @Override
  public boolean isCurrent() {
    return true;
  }

  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }
}
