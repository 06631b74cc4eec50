package dev.flotilla.balancer.redis;

import dev.flotilla.redis.runtime.Workers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The threads of scripts and of large commands. A thread ends when it is idle. */
record WorkerThreads(ExecutorService brief, ExecutorService lengthy)
    implements Workers, AutoCloseable {
  /** Far above the timeout of a read, so only a bug can exceed it. */
  private static final long MAX_WAIT_SECONDS = 300;

  /** Each pool has at least two threads, so that one long script delays no other. */
  static WorkerThreads start() {
    Runtime runtime = Runtime.getRuntime();
    // A lengthy script may hold 64 MiB, and all of them should take a quarter of the heap at most.
    long fitting = runtime.maxMemory() / (256 << 20);
    return new WorkerThreads(
        pool(
            "redis-script-",
            Math.clamp(Math.min(runtime.availableProcessors() / 2, fitting), 2, 4)),
        pool("redis-lengthy-", Math.clamp(fitting, 2, 8)));
  }

  private static ExecutorService pool(String name, int threads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(4_096),
            Thread.ofPlatform().name(name, 1).daemon().stackSize(4 << 20).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  @Override
  public void await(CompletableFuture<?> future) {
    try {
      future.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the balancer stops", e);
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException("a script has not got its record", e);
    }
  }

  @Override
  public void close() {
    brief.shutdownNow();
    lengthy.shutdownNow();
  }
}
