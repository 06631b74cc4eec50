package dev.flotilla.balancer.admission;

import dev.flotilla.memory.MemoryPool;
import java.util.concurrent.atomic.AtomicInteger;

/** Resource usage of one user, or of all anonymous callers from one address. */
final class Usage {
  final String name;

  /** This caller's {@link AdmissionLimits#UNMETERED_REQUESTS} in flight. */
  final AtomicInteger unmetered = new AtomicInteger();

  final MemoryPool.Meter operations;

  /** Status queries have their own meter, so that an operator sees a caller's own overload. */
  final MemoryPool.Meter queries;

  final RateLimit rate = new RateLimit();

  /** Limits how many of the caller's denied requests are written to the audit log. */
  final RateLimit denials = new RateLimit();

  /** The open connections. Guarded by the lock on {@link AdmissionControl}'s map of usages. */
  int connections;

  Usage(String name, MemoryPool pool) {
    this.name = name;
    this.operations = pool.new Meter();
    this.queries = pool.new Meter();
  }

  /** Whether this can be removed. It outlives connections, so reconnecting resets no rate limit. */
  boolean isIdle(long nowNanos) {
    return connections == 0 && rate.isIdle(nowNanos) && denials.isIdle(nowNanos);
  }
}
