package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.redis.waiting.Watches;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Time, randomness, threads and watches of the engine.
 *
 * @param wallMillis since 1970; it orders the claims of different balancers
 * @param loop the one thread that may use the engine and its sessions; it never runs a task at once
 * @param workers if they keep rejecting a batch, that gets TRYAGAIN
 * @param watches for blocked commands and subscribers
 */
public record EngineEnvironment(
    RouterEnvironment router,
    LongSupplier wallMillis,
    Executor loop,
    Workers workers,
    Watches watches) {
  public long nanoTime() {
    return router.ticker().nanoTime();
  }

  /** Runs the task on the loop, after the delay. */
  public void after(long delayNanos, Runnable task) {
    router.timer().after(delayNanos, () -> loop.execute(task));
  }
}
