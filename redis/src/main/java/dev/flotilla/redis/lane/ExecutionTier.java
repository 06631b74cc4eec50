package dev.flotilla.redis.lane;

import java.util.concurrent.TimeUnit;

/** Where a job runs. It begins as low as it can, and starts again higher when it outgrows that. */
enum ExecutionTier {
  /** On the loop, which all connections share. */
  LOOP(512 << 10, 5),
  BRIEF(16 << 20, 100),
  /** Alone in its batch, on the threads for lengthy jobs. */
  LENGTHY(Long.MAX_VALUE, Long.MAX_VALUE),
  /** The same, and it waits for each record that it lacks instead of running again. */
  WAITING(Long.MAX_VALUE, Long.MAX_VALUE);

  /** Of the values and pages that one job reads and writes. */
  final long maxBytes;

  /** After which a MULTI or script begins no further command. */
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
