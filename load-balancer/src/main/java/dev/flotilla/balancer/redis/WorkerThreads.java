package dev.flotilla.balancer.redis;

import dev.flotilla.redis.runtime.Workers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The thread pools that run Redis scripts and large commands off the event loop. Long tasks have
 * their own pool, so that they do not delay the short ones. Idle threads are terminated.
 */
record WorkerThreads(
    ExecutorService shortTasks, ExecutorService longTasks, ExecutorService lockingTasks)
    implements Workers, AutoCloseable {
  /**
   * The maximum time that a script or command waits for a key to be fetched from the cluster. This
   * far exceeds the read's own timeout, so only a bug can reach it.
   */
  private static final long MAX_WAIT_SECONDS = 300;

  /** The memory pool limits what large jobs use, so only their threads' stacks need this limit. */
  private static final int MAX_LOCKING_THREADS = 32;

  private static final int MAX_QUEUED_TASKS = 4_096;

  /** Creates pools of at least two threads, so that one long script does not delay all others. */
  static WorkerThreads start() {
    Runtime runtime = Runtime.getRuntime();
    // A long script may use 64 MiB, and together they should use at most a quarter of the heap.
    long maxThreadsForHeap = runtime.maxMemory() / (256 << 20);
    return new WorkerThreads(
        pool(
            "redis-script-",
            Math.clamp(Math.min(runtime.availableProcessors() / 2, maxThreadsForHeap), 2, 4)),
        pool("redis-lengthy-", Math.clamp(maxThreadsForHeap, 2, 8)),
        new ThreadPoolExecutor(
            0,
            MAX_LOCKING_THREADS,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            threads("redis-lengthy-locking-")));
  }

  private static ExecutorService pool(String name, int threads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(MAX_QUEUED_TASKS),
            threads(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private static ThreadFactory threads(String name) {
    return Thread.ofPlatform().name(name, 1).daemon().stackSize(4 << 20).factory();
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
    shortTasks.shutdownNow();
    longTasks.shutdownNow();
    lockingTasks.shutdownNow();
  }
}
