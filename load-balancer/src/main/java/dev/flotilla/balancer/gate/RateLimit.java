package dev.flotilla.balancer.gate;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Allows so many operations a second, spread evenly, and as many at once after a quiet second (the
 * generic cell rate algorithm). Thread-safe.
 */
final class RateLimit {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /** Of the operations so far, the last one's end, if they had come evenly; 0 = there was none. */
  private final AtomicLong busyUntil = new AtomicLong();

  boolean tryTake(int perSecond, long nowNanos) {
    while (true) {
      long before = busyUntil.get();
      long begin = before == 0 || before - nowNanos < 0 ? nowNanos : before;
      long end = begin + SECOND_NANOS / perSecond;
      if (end - nowNanos > SECOND_NANOS) {
        return false;
      }
      if (busyUntil.compareAndSet(before, end)) {
        return true;
      }
    }
  }

  /** Whether it would allow as much as a new one. */
  boolean isIdle(long nowNanos) {
    long end = busyUntil.get();
    return end == 0 || end - nowNanos <= 0;
  }
}
