package dev.flotilla.redis.job;

import java.util.concurrent.TimeUnit;

/**
 * The kind of thread on which a {@link Job} runs. A job that exceeds the limits of its tier
 * restarts in the next tier.
 */
public enum ExecutionTier {
  /** Runs on an event loop, which many connections share. */
  EVENT_LOOP(512 << 10, 5),
  /** Runs on the worker threads for short jobs. */
  SHORT_WORKER(16 << 20, 100),
  /** Runs on the worker threads for long jobs, and is not batched with other jobs. */
  LONG_WORKER(Long.MAX_VALUE, Long.MAX_VALUE),
  /**
   * Runs like {@link #LONG_WORKER}, but blocks while a key or page is fetched from the nodes. In
   * the other tiers, the job restarts after the fetch.
   */
  BLOCKING_WORKER(Long.MAX_VALUE, Long.MAX_VALUE);

  /** The maximum total size of the values and B+tree pages that one job reads and writes. */
  public final long maxBytes;

  /** The running time after which a MULTI or script starts no further command in this tier. */
  public final long maxNanos;

  ExecutionTier(long maxBytes, long maxMillis) {
    this.maxBytes = maxBytes;
    this.maxNanos = TimeUnit.MILLISECONDS.toNanos(maxMillis);
  }

  public boolean isLongRunning() {
    return this == LONG_WORKER || this == BLOCKING_WORKER;
  }

  public ExecutionTier next() {
    return this == EVENT_LOOP ? SHORT_WORKER : LONG_WORKER;
  }

  public static ExecutionTier max(ExecutionTier one, ExecutionTier other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
