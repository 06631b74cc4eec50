package dev.flotilla.control.move;

import java.util.concurrent.TimeUnit;

/**
 * The limits of a source's next attempt, which follow from how its last ones went.
 *
 * @param throttled whether the budget applies under load
 */
record AttemptLimits(int maxSlots, long freezeNanos, boolean throttled) {
  static final long MAX_FREEZE_NANOS = TimeUnit.SECONDS.toNanos(2);

  static AttemptLimits first(MoveSettings settings) {
    return new AttemptLimits(settings.maxSlots(), settings.freezeLimit().toNanos(), true);
  }

  /** The freeze may last longer too, because fewer slots do not help on a slow machine. */
  AttemptLimits afterTooBusy(int slots) {
    long longer = Math.max(freezeNanos, Math.min(2 * freezeNanos, MAX_FREEZE_NANOS));
    return new AttemptLimits(Math.max(1, slots / 2), longer, false);
  }

  AttemptLimits afterSuccess(MoveSettings settings) {
    return new AttemptLimits(
        (int) Math.min(2L * maxSlots, settings.maxSlots()),
        Math.max(freezeNanos / 4 * 3, settings.freezeLimit().toNanos()),
        true);
  }
}
