package dev.flotilla.balancer.admission;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A thread-safe rate limiter (generic cell rate algorithm) with a burst of one second. */
final class RateLimit {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /**
   * The limiter's state.
   *
   * @param busyUntil the algorithm's theoretical arrival time
   * @param mayExceedBurstAt the time from which a multi-operation request may exceed the burst, or
   *     empty if no such request has been rejected
   */
  private record State(long busyUntil, OptionalLong mayExceedBurstAt) {}

  /** The current state, or null before the first operation. */
  private final AtomicReference<@Nullable State> state = new AtomicReference<>();

  boolean tryAcquire(int perSecond, long nowNanos) {
    return tryAcquire(1, perSecond, nowNanos);
  }

  /**
   * Acquires permits for all the operations or for none. Single operations consume each permit as
   * soon as it becomes available, which would starve multi-operation requests. After one second of
   * rejections, such a request may therefore exceed the burst, and later requests are rejected
   * until the rate has evened out.
   */
  boolean tryAcquire(int operations, int perSecond, long nowNanos) {
    if (operations > perSecond) {
      return false;
    }
    while (true) {
      State stored = state.get();
      State before =
          stored == null || stored.busyUntil - nowNanos < 0
              ? new State(nowNanos, OptionalLong.empty())
              : stored;
      long end = before.busyUntil + operations * (SECOND_NANOS / perSecond);
      boolean fits = end - nowNanos <= SECOND_NANOS;
      State after;
      if (fits) {
        after = new State(end, before.mayExceedBurstAt);
      } else if (operations <= 1) {
        return false;
      } else if (before.mayExceedBurstAt.isEmpty()) {
        // If an earlier request has exceeded the burst, wait until the rate has evened out.
        // Back-to-back excesses would otherwise leave no permits for single operations.
        long waitNanos = Math.max(SECOND_NANOS, before.busyUntil - nowNanos);
        after = new State(before.busyUntil, OptionalLong.of(nowNanos + waitNanos));
      } else if (before.mayExceedBurstAt.getAsLong() - nowNanos > 0) {
        return false;
      } else {
        after = new State(end, OptionalLong.empty());
      }
      if (state.compareAndSet(stored, after)) {
        return after.busyUntil == end;
      }
    }
  }

  /** Whether the full burst is available again. */
  boolean isIdle(long nowNanos) {
    State current = state.get();
    return current == null || current.busyUntil - nowNanos <= 0;
  }
}
