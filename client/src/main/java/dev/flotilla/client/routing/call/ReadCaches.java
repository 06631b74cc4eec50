package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.cache.RollCalls;
import java.util.function.Consumer;

/** The caches of a balancer's event loops. */
public interface ReadCaches {
  /** Runs the task on one of those loops, with its cache. Any thread may call it. */
  void onLoop(Consumer<RollCalls> task);
}
