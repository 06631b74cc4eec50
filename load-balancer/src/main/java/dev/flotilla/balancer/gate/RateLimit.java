package dev.flotilla.balancer.gate;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A rate limiter that allows a burst of one second's operations (the generic cell rate algorithm).
 * Thread-safe.
 */
final class RateLimit {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /**
   * @param busyUntil the algorithm's theoretical arrival time
   * @param borrowsFrom when several operations that have been refused together may exceed the burst
   */
  private record State(long busyUntil, OptionalLong borrowsFrom) {}

  /** Null = no operation yet. */
  private final AtomicReference<@Nullable State> state = new AtomicReference<>();

  boolean tryTake(int perSecond, long nowNanos) {
    return tryTake(1, perSecond, nowNanos);
  }

  /**
   * Takes all of them or none. Single operations use up each allowance as it arises, so several
   * would never fit beside them. After a second of refusals they borrow, and later ones pay for it.
   */
  boolean tryTake(int operations, int perSecond, long nowNanos) {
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
        after = new State(end, before.borrowsFrom);
      } else if (operations <= 1) {
        return false;
      } else if (before.borrowsFrom.isEmpty()) {
        // The second begins when an earlier loan is paid, so that single operations get turns too.
        long waitNanos = Math.max(SECOND_NANOS, before.busyUntil - nowNanos);
        after = new State(before.busyUntil, OptionalLong.of(nowNanos + waitNanos));
      } else if (before.borrowsFrom.getAsLong() - nowNanos > 0) {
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
    State now = state.get();
    return now == null || now.busyUntil - nowNanos <= 0;
  }
}
