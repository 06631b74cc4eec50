package dev.flotilla.raft.replica;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.raft.fsm.Wake;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Decides when a leader proposes a {@link Wake}. Only one is in flight at a time; the next follows
 * after the state machine has applied the previous one and reported its next wake-up.
 */
final class WakeSchedule {
  /**
   * How often a far-off wake-up is rechecked, because wake-ups are scheduled in the group's time,
   * which may drift from the monotonic clock.
   */
  private static final long RECHECK_NANOS = 1_000_000_000L;

  /** The pause before a command is repeated, so that a faulty state machine cannot fill the log. */
  private static final long REPEAT_NANOS = 1_000_000_000L;

  private static final long NANOS_PER_MILLI = 1_000_000L;

  /** Reserves the time for a step, and returns the nanoseconds until it may be proposed. */
  private final ToLongFunction<BackgroundKind> pacer;

  private Optional<Wake> scheduled = Optional.empty();

  /** Index of the proposed command, or 0 if none is in flight. */
  private long proposedIndex;

  private long notBeforeNanos = Long.MIN_VALUE;

  /** Whether the next proposal has its reservation. */
  private boolean isReserved;

  WakeSchedule(ToLongFunction<BackgroundKind> pacer) {
    this.pacer = pacer;
  }

  void update(Optional<Wake> wake, long appliedIndex, long nowNanos) {
    if (proposedIndex != 0 && appliedIndex >= proposedIndex) {
      proposedIndex = 0;
      notBeforeNanos = nowNanos + (same(scheduled, wake) ? REPEAT_NANOS : 0);
    }
    scheduled = wake;
  }

  /** Called after a role change, because earlier proposals may be lost. */
  void forgetProposal() {
    proposedIndex = 0;
    isReserved = false;
    notBeforeNanos = Long.MIN_VALUE;
  }

  /** Returns the command to propose now, if one is due. */
  Optional<Wake> dueCommand(long nowNanos, long groupMillis) {
    if (scheduled.isEmpty() || proposedIndex != 0 || nowNanos < notBeforeNanos) {
      return Optional.empty();
    }
    Wake wake = scheduled.get();
    if (wake.atMillis() > groupMillis) {
      return Optional.empty();
    }
    if (!isReserved && wake.background() instanceof BackgroundKind kind) {
      isReserved = true;
      notBeforeNanos = nowNanos + pacer.applyAsLong(kind);
    }
    return nowNanos < notBeforeNanos ? Optional.empty() : scheduled;
  }

  void onProposed(long index) {
    proposedIndex = index;
    isReserved = false;
  }

  void onRefused(long nowNanos) {
    notBeforeNanos = nowNanos + REPEAT_NANOS;
  }

  long nextDeadlineNanos(long nowNanos, long groupMillis) {
    if (scheduled.isEmpty() || proposedIndex != 0) {
      return Long.MAX_VALUE;
    }
    long millis = Math.max(0, scheduled.get().atMillis() - groupMillis);
    long nanos = Math.min(RECHECK_NANOS, Math.min(millis, 60_000) * NANOS_PER_MILLI);
    return Math.max(notBeforeNanos, nowNanos + nanos);
  }

  private static boolean same(Optional<Wake> one, Optional<Wake> other) {
    if (one.isEmpty() || other.isEmpty()) {
      return one.isEmpty() && other.isEmpty();
    }
    return one.get().atMillis() == other.get().atMillis()
        && Arrays.equals(one.get().command(), other.get().command());
  }
}
