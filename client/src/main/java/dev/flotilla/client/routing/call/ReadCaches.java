package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.cache.RollCalls;
import java.util.function.Consumer;

/**
 * Gives the router access to a balancer's linearizable read caches ({@link RollCalls}), of which
 * each event loop has one.
 */
public interface ReadCaches {
  /**
   * Runs the task on one of the event loops, with that loop's cache. May be called by any thread.
   */
  void runOnLoop(Consumer<RollCalls> task);
}
