package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.TimePart;
import java.util.concurrent.TimeUnit;

/** Why an attempt had no effect, although another may succeed. */
enum RetryCause {
  /** A key has changed since it was read. */
  CONFLICT(0, TimePart.LOCK),
  /** An older batch has reserved a key. */
  RESERVED(8, TimePart.LOCK),
  /** Another batch is about to commit a change of a key. */
  WRITER_AHEAD(1, TimePart.LOCK),
  /** A transaction holds a key's lock. */
  LOCKED(100, TimePart.LOCK),
  /** The balancer or a node has no capacity. */
  OVERLOAD(100, TimePart.QUEUED),
  GROUP_DOWN(100, TimePart.LEADER);

  final long maxBackoffNanos;

  /** How the slow log counts the backoff. */
  final TimePart waitsFor;

  RetryCause(int maxBackoffMillis, TimePart waitsFor) {
    this.maxBackoffNanos = TimeUnit.MILLISECONDS.toNanos(maxBackoffMillis);
    this.waitsFor = waitsFor;
  }
}
