package dev.flotilla.balancer.admission;

import java.util.concurrent.atomic.AtomicIntegerArray;

/** Resource usage of one user, or of all anonymous callers from one address. */
final class Usage {
  final String name;

  /**
   * The number of requests in flight in each pool: data operations, status queries and long-lived
   * calls.
   */
  final AtomicIntegerArray requests = new AtomicIntegerArray(RequestBudget.POOLS);

  final RateLimit rate = new RateLimit();

  /** Limits how many of the caller's denied requests are written to the audit log. */
  final RateLimit denials = new RateLimit();

  /**
   * When this user or address may next read a large value in a batch request. A busy balancer
   * throttles such reads, because they could use all CPU time. Guarded by the {@link
   * BulkReadThrottle}.
   */
  long nextBulkReadNanos;

  /**
   * The number of open connections. Guarded by the lock on the map in which {@link
   * AdmissionControl} keeps all instances.
   */
  int connections;

  Usage(String name) {
    this.name = name;
  }

  /**
   * Whether this entry can be removed. It outlives connections, so that reconnecting does not reset
   * rate limits.
   */
  boolean isIdle(long nowNanos) {
    return connections == 0 && rate.isIdle(nowNanos) && denials.isIdle(nowNanos);
  }
}
