package dev.flotilla.redis.read;

import dev.flotilla.client.routing.cache.RollCalls;

/** An event loop that has connections, with its cache. */
public interface ReadLoop {
  /** Only this loop may use it. */
  RollCalls cache();

  /** Whether the caller runs on this loop. */
  boolean isCurrent();

  /** Any thread may call it. It never runs the task at once. */
  void execute(Runnable task);
}
