package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.waiting.Watches;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The clocks, randomness, threads and watches used by the engine that executes Redis commands.
 *
 * @param router the monotonic clock, timer and random generator of the router
 * @param wallMillis the wall clock in epoch milliseconds, which decides across balancers which
 *     batch is older, and so takes priority when both need the same key
 * @param loop the engine loop
 * @param workers the worker threads; a batch that they keep rejecting fails with TRYAGAIN
 */
public record EngineEnvironment(
    RouterEnvironment router,
    LongSupplier wallMillis,
    IoLoop loop,
    Workers workers,
    Watches watches,
    MemoryPool memory,
    AdmissionQueue admission) {
  public long nanoTime() {
    return router.ticker().nanoTime();
  }

  /** Runs the task on the given loop, after the delay. */
  public void after(long delayNanos, Executor targetLoop, Runnable task) {
    router.timer().after(delayNanos, () -> targetLoop.execute(task));
  }
}
