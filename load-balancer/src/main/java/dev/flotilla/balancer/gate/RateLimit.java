package dev.flotilla.balancer.gate;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A rate limiter that allows a burst of one second's operations (the generic cell rate algorithm).
 * Thread-safe.
 */
final class RateLimit {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /** The algorithm's theoretical arrival time, in nanoseconds; 0 = no operation yet. */
  private final AtomicLong busyUntil = new AtomicLong();

  boolean tryTake(int perSecond, long nowNanos) {
    return tryTake(1, perSecond, nowNanos);
  }

  /** Takes all of them or none. */
  boolean tryTake(int operations, int perSecond, long nowNanos) {
    while (true) {
      long before = busyUntil.get();
      long begin = before == 0 || before - nowNanos < 0 ? nowNanos : before;
      long end = begin + operations * (SECOND_NANOS / perSecond);
      if (end - nowNanos > SECOND_NANOS) {
        return false;
      }
      if (busyUntil.compareAndSet(before, end)) {
        return true;
      }
    }
  }

  /** Whether the full burst is available again. */
  boolean isIdle(long nowNanos) {
    long end = busyUntil.get();
    return end == 0 || end - nowNanos <= 0;
  }
}
