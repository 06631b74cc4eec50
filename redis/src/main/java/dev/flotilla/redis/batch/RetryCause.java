package dev.flotilla.redis.batch;

import dev.flotilla.client.routing.LatencyPhase;
import java.util.concurrent.TimeUnit;

/** Why a batch's attempt had no effect and may be retried. Determines the maximum backoff. */
public enum RetryCause {
  /** A key has changed since it was read. */
  CONFLICT(0, LatencyPhase.LOCK),
  /** An older batch has reserved a key, which keeps younger batches from writing it. */
  RESERVED(8, LatencyPhase.LOCK),
  /** Another batch is about to commit a write to one of the keys. */
  PENDING_WRITER(1, LatencyPhase.LOCK),
  /** A transaction holds a key's lock. */
  LOCKED(100, LatencyPhase.LOCK),
  /** The balancer has no capacity. */
  OVERLOAD(100, LatencyPhase.QUEUED),
  /** A request ended without effect for another reason. The router reports what it waited for. */
  REFUSED(100, LatencyPhase.COMMITTING),
  /** A Raft group has no leader or is unresponsive. */
  GROUP_DOWN(100, LatencyPhase.LEADER);

  final long maxBackoffNanos;

  /** The category to which the slow log attributes the backoff time. */
  final LatencyPhase waitCategory;

  RetryCause(int maxBackoffMillis, LatencyPhase waitCategory) {
    this.maxBackoffNanos = TimeUnit.MILLISECONDS.toNanos(maxBackoffMillis);
    this.waitCategory = waitCategory;
  }
}
