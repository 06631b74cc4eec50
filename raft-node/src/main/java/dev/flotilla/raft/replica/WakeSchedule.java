package dev.flotilla.raft.replica;

import dev.flotilla.raft.fsm.Wake;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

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

  /** The age of a backlog at which its debt is 1. */
  static final long FULL_DEBT_NANOS = 600_000_000_000L;

  /** Holds back background work. */
  interface Pacer {
    /** Reserves the time for a command, and returns the nanoseconds until it may be proposed. */
    long reserve(byte[] command, double debt);
  }

  private static final long NANOS_PER_MILLI = 1_000_000L;

  private final Pacer pacer;
  private Optional<Wake> scheduled = Optional.empty();

  /** Index of the proposed command, or 0 if none is in flight. */
  private long proposedIndex;

  private long notBeforeNanos = Long.MIN_VALUE;

  /** Whether the next proposal has its reservation. */
  private boolean isReserved;

  /** Since when each command was followed by one that was due at once, or empty. */
  private OptionalLong backlogSinceNanos = OptionalLong.empty();

  WakeSchedule(Pacer pacer) {
    this.pacer = pacer;
  }

  void update(Optional<Wake> wake, long appliedIndex, long nowNanos) {
    if (proposedIndex != 0 && appliedIndex >= proposedIndex) {
      proposedIndex = 0;
      notBeforeNanos = nowNanos + (same(scheduled, wake) ? REPEAT_NANOS : 0);
    }
    scheduled = wake;
    if (wake.isEmpty() || wake.get().atMillis() != 0) {
      backlogSinceNanos = OptionalLong.empty();
    } else if (backlogSinceNanos.isEmpty()) {
      backlogSinceNanos = OptionalLong.of(nowNanos);
    }
  }

  /** Called after a role change, because earlier proposals may be lost. */
  void forgetProposal() {
    proposedIndex = 0;
    isReserved = false;
    notBeforeNanos = Long.MIN_VALUE;
  }

  /** Returns the command to propose now, if one is due. */
  Optional<byte[]> dueCommand(long nowNanos, long groupMillis) {
    if (scheduled.isEmpty() || proposedIndex != 0 || nowNanos < notBeforeNanos) {
      return Optional.empty();
    }
    Wake wake = scheduled.get();
    if (wake.atMillis() > groupMillis) {
      return Optional.empty();
    }
    if (!isReserved) {
      isReserved = true;
      double ageNanos = (double) (nowNanos - backlogSinceNanos.orElse(nowNanos));
      notBeforeNanos =
          nowNanos + pacer.reserve(wake.command(), Math.min(1, ageNanos / FULL_DEBT_NANOS));
    }
    return nowNanos < notBeforeNanos ? Optional.empty() : Optional.of(wake.command());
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
