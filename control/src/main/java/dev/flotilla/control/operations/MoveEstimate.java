package dev.flotilla.control.operations;

import dev.flotilla.proto.control.v1.Pace;
import dev.flotilla.proto.control.v1.Resharding;

/** Estimates how long it will take to migrate the remaining slots of a resharding. */
final class MoveEstimate {
  /** The time without a completed migration after which the recorded rate is too old to use. */
  private static final long STALE_MILLIS = 30_000;

  private MoveEstimate() {}

  /** Returns the remaining seconds at the recently recorded {@link Pace}, or 0 if unknown. */
  static long remainingSeconds(Resharding change, int slotsLeft, long nowMillis) {
    Pace rate = change.getPace();
    if (rate.getSlots() > 0 && nowMillis - rate.getMeasuredAtMillis() < STALE_MILLIS) {
      return Math.ceilDiv(rate.getMillis() * slotsLeft, rate.getSlots() * 1_000);
    }
    return 0;
  }
}
