package dev.flotilla.redis.lane;

import java.util.concurrent.TimeUnit;

/** Where a job runs. A job that exceeds the limits of its tier restarts in the next. */
enum ExecutionTier {
  /** On an event loop, which many connections share. */
  LOOP(512 << 10, 5),
  BRIEF(16 << 20, 100),
  /** Alone in its batch, on the threads for lengthy jobs. */
  LENGTHY(Long.MAX_VALUE, Long.MAX_VALUE),
  /** Like {@link #LENGTHY}, but the job blocks for each unread record instead of restarting. */
  WAITING(Long.MAX_VALUE, Long.MAX_VALUE);

  /** The limit on the values and pages that one job reads and writes. */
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
