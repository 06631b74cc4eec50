package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.waiting.Watches;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Time, randomness, threads and watches of the engine.
 *
 * @param wallMillis since 1970; it orders the key reservations of different balancers
 * @param loop the engine loop
 * @param workers the worker threads; a batch that they keep rejecting gets TRYAGAIN
 * @param watches for blocked commands and subscribers
 * @param release the release of Redis that scripts are told; any thread may ask
 */
public record EngineEnvironment(
    RouterEnvironment router,
    LongSupplier wallMillis,
    IoLoop loop,
    Workers workers,
    Watches watches,
    Supplier<RedisRelease> release) {
  public long nanoTime() {
    return router.ticker().nanoTime();
  }

  /** Runs the task on the given loop, after the delay. */
  public void after(long delayNanos, Executor onLoop, Runnable task) {
    router.timer().after(delayNanos, () -> onLoop.execute(task));
  }
}
