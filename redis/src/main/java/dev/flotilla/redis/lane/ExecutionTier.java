package dev.flotilla.redis.lane;

import java.util.concurrent.TimeUnit;

/**
 * The kind of thread on which a job (a Redis command or MULTI block) runs. A job that exceeds the
 * limits of its tier restarts in the next tier.
 */
enum ExecutionTier {
  /** Runs on an event loop, which many connections share. */
  LOOP(512 << 10, 5),
  /** Runs on the worker threads for short jobs. */
  BRIEF(16 << 20, 100),
  /** Runs on the worker threads for long jobs, and is not batched with other jobs. */
  LENGTHY(Long.MAX_VALUE, Long.MAX_VALUE),
  /**
   * Runs like {@link #LENGTHY}, but blocks on each record that is not loaded yet, instead of
   * restarting after the record is read.
   */
  WAITING(Long.MAX_VALUE, Long.MAX_VALUE);

  /** The maximum total size of the values and B+tree pages that one job reads and writes. */
  final long maxBytes;

  /** The running time after which a MULTI or script starts no further command in this tier. */
  final long maxNanos;

  ExecutionTier(long maxBytes, long maxMillis) {
    this.maxBytes = maxBytes;
    this.maxNanos = TimeUnit.MILLISECONDS.toNanos(maxMillis);
  }

  boolean isLengthy() {
    return this == LENGTHY || this == WAITING;
  }

  ExecutionTier next() {
    return this == LOOP ? BRIEF : LENGTHY;
  }

  static ExecutionTier max(ExecutionTier one, ExecutionTier other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
