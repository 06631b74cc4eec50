package dev.flotilla.control.move;

import java.util.concurrent.TimeUnit;

/**
 * The limits for a group's next attempt to migrate slots away, adapted to the outcomes of its
 * previous attempts. {@code freezeNanos} is the maximum duration of the freeze.
 */
record AttemptLimits(int maxSlots, long freezeNanos) {
  static final long MAX_FREEZE_NANOS = TimeUnit.SECONDS.toNanos(2);

  static AttemptLimits initial(MoveSettings settings) {
    return new AttemptLimits(settings.maxSlots(), settings.freezeLimit().toNanos());
  }

  /**
   * Returns the limits after an attempt that could not keep up with writes or timed out. Besides
   * halving the slots, this extends the freeze, because fewer slots do not help on a slow machine.
   */
  AttemptLimits afterTooBusy(int slots) {
    long longer = Math.max(freezeNanos, Math.min(2 * freezeNanos, MAX_FREEZE_NANOS));
    return new AttemptLimits(Math.max(1, slots / 2), longer);
  }

  AttemptLimits afterSuccess(MoveSettings settings) {
    return new AttemptLimits(
        (int) Math.min(2L * maxSlots, settings.maxSlots()),
        Math.max(freezeNanos / 4 * 3, settings.freezeLimit().toNanos()));
  }
}
