package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.cache.RollCalls;
import java.util.function.Consumer;

/**
 * Provides a balancer's linearizable read caches, one per event loop. The cache class, {@link
 * RollCalls}, is named after the ReadIndex-style quorum checks that validate its entries.
 */
public interface ReadCaches {
  /**
   * Runs the task on one of the event loops, with that loop's cache. May be called by any thread.
   */
  void runOnLoop(Consumer<RollCalls> task);
}
