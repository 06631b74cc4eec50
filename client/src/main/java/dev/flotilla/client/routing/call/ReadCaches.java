package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.cache.RollCalls;
import java.util.function.Consumer;

/** Provides a balancer's linearizable read caches ({@link RollCalls}), one per event loop. */
public interface ReadCaches {
  /** Runs the task on one of the event loops, with that loop's cache. Thread-safe. */
  void runOnLoop(Consumer<RollCalls> task);
}
