package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.TimePart;
import java.util.concurrent.TimeUnit;

/**
 * The reason why an attempt to execute a batch of Redis commands had no effect and may be retried.
 * The cause determines the maximum backoff.
 */
enum RetryCause {
  /** A key has changed since it was read. */
  CONFLICT(0, TimePart.LOCK),
  /** An older batch has reserved a key, which keeps younger batches from writing it. */
  RESERVED(8, TimePart.LOCK),
  /** Another batch is about to commit a write to one of the keys. */
  WRITER_AHEAD(1, TimePart.LOCK),
  /** A transaction holds a key's lock. */
  LOCKED(100, TimePart.LOCK),
  /** The balancer or a node has no capacity. */
  OVERLOAD(100, TimePart.QUEUED),
  GROUP_DOWN(100, TimePart.LEADER);

  final long maxBackoffNanos;

  /** The category to which the slow log attributes the backoff time. */
  final TimePart waitsFor;

  RetryCause(int maxBackoffMillis, TimePart waitsFor) {
    this.maxBackoffNanos = TimeUnit.MILLISECONDS.toNanos(maxBackoffMillis);
    this.waitsFor = waitsFor;
  }
}
