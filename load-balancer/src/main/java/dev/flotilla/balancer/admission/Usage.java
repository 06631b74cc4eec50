package dev.flotilla.balancer.admission;

import java.util.concurrent.atomic.AtomicIntegerArray;

/** Resource usage of one user, or of all anonymous callers from one address. */
final class Usage {
  final String name;

  /** The number of requests in flight in each pool of the {@link RequestBudget}. */
  final AtomicIntegerArray requests = new AtomicIntegerArray(RequestBudget.POOLS);

  final RateLimit rate = new RateLimit();

  /** Limits how many of the caller's denied requests are written to the audit log. */
  final RateLimit denials = new RateLimit();

  /** The open connections. Guarded by the lock on {@link AdmissionControl}'s map of usages. */
  int connections;

  Usage(String name) {
    this.name = name;
  }

  /** Whether this can be removed. It outlives connections, so reconnecting resets no rate limit. */
  boolean isIdle(long nowNanos) {
    return connections == 0 && rate.isIdle(nowNanos) && denials.isIdle(nowNanos);
  }
}
