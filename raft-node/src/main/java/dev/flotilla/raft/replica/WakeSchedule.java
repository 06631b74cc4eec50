package dev.flotilla.raft.replica;

import dev.flotilla.raft.fsm.Wake;
import java.util.Arrays;
import java.util.Optional;

/**
 * Decides when a leader proposes a wake-up: a command that the state machine has scheduled for
 * itself ({@link Wake}), such as one that removes expired keys. Only one is in flight at a time;
 * the next follows after the state machine has applied the previous one and reported its next
 * wake-up.
 */
final class WakeSchedule {
  /**
   * The interval at which a far-off wake-up is rechecked, because wake-ups are scheduled in {@code
   * groupMillis} (the time with which the leader stamps log entries), which may drift from the
   * monotonic clock.
   */
  private static final long RECHECK_NANOS = 1_000_000_000L;

  /**
   * Pause before the same command is proposed again, so that a faulty state machine cannot fill the
   * log.
   */
  private static final long REPEAT_NANOS = 1_000_000_000L;

  /**
   * While clients are busy, each command is followed by a pause as long as the command took, up to
   * this limit. Background work such as a mass expiry then leaves them half of the group's time.
   */
  private static final long MAX_YIELD_NANOS = 50_000_000L;

  private static final long NANOS_PER_MILLI = 1_000_000L;

  private Optional<Wake> scheduled = Optional.empty();

  /** Index of the proposed command, or 0 if none is in flight. */
  private long proposedIndex;

  private long proposedNanos;
  private boolean clientsWaited;

  private long notBeforeNanos = Long.MIN_VALUE;

  /** Records the state machine's applied index and its next wake-up. */
  void update(Optional<Wake> wake, long appliedIndex, long nowNanos) {
    if (proposedIndex != 0 && appliedIndex >= proposedIndex) {
      proposedIndex = 0;
      long yieldNanos = clientsWaited ? Math.min(nowNanos - proposedNanos, MAX_YIELD_NANOS) : 0;
      notBeforeNanos = nowNanos + (same(scheduled, wake) ? REPEAT_NANOS : yieldNanos);
    }
    scheduled = wake;
  }

  /** Called after a role change, because earlier proposals may be lost. */
  void forgetProposal() {
    proposedIndex = 0;
    notBeforeNanos = Long.MIN_VALUE;
  }

  /** Returns the command to propose now, if one is due. */
  Optional<byte[]> dueCommand(long nowNanos, long groupMillis) {
    if (scheduled.isEmpty() || proposedIndex != 0 || nowNanos < notBeforeNanos) {
      return Optional.empty();
    }
    Wake wake = scheduled.get();
    return wake.atMillis() <= groupMillis ? Optional.of(wake.command()) : Optional.empty();
  }

  void onProposed(long index, long nowNanos) {
    proposedIndex = index;
    proposedNanos = nowNanos;
    clientsWaited = false;
  }

  void onClientRequest() {
    clientsWaited = true;
  }

  /** Delays the next attempt after the proposal was refused. */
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
