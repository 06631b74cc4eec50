package dev.flotilla.balancer.gate;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** What one user has in flight, or all who have not logged in from one address. */
final class Usage {
  final String name;
  final AtomicInteger operations = new AtomicInteger();
  final AtomicInteger queries = new AtomicInteger();
  final AtomicInteger waiting = new AtomicInteger();
  final AtomicLong watchBytes = new AtomicLong();
  final RateLimit rate = new RateLimit();
  final RateLimit denials = new RateLimit();

  /** Guarded by the {@link MemoryBudget}. */
  long memoryBytes;

  /** When its next bulk read may begin. Guarded by the {@link BulkPacer}. */
  long bulkUntilNanos;

  /** Open connections. Guarded by the {@link Gate}'s map. */
  int connections;

  Usage(String name) {
    this.name = name;
  }

  /**
   * Whether it can be forgotten. Its rates outlast connections, or reconnecting would reset them.
   */
  boolean isIdle(long nowNanos) {
    return connections == 0 && rate.isIdle(nowNanos) && denials.isIdle(nowNanos);
  }
}
