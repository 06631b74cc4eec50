package dev.flotilla.control.operations;

import dev.flotilla.proto.control.v1.Pace;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.level.Levels;

/** Estimates how long the slots that are left will take to move. */
final class MoveEstimate {
  /** After so long without a finished move, the pace says little. */
  private static final long STALE_MILLIS = 30_000;

  /** Until then, founding a group weighs too much in the time since the change. */
  private static final long MIN_ELAPSED_MILLIS = 10_000;

  private MoveEstimate() {}

  /** At the driver's recent pace; 0 = not known. */
  static long seconds(Resharding change, int level, int slotsLeft, long nowMillis) {
    Pace pace = change.getPace();
    if (pace.getSlots() > 0 && nowMillis - pace.getMeasuredAtMillis() < STALE_MILLIS) {
      return Math.ceilDiv(pace.getMillis() * slotsLeft, pace.getSlots() * 1_000);
    }
    // The mean rate counts outages as work, so it serves only while the driver may record no pace.
    return level < Levels.V0_4 ? atMeanRate(change, slotsLeft, nowMillis) : 0;
  }

  private static long atMeanRate(Resharding change, int slotsLeft, long nowMillis) {
    long moved = change.getSlots() - slotsLeft;
    long elapsedMillis = nowMillis - change.getStartedAtMillis();
    return moved > 0 && elapsedMillis >= MIN_ELAPSED_MILLIS
        ? Math.ceilDiv(elapsedMillis * slotsLeft, moved * 1_000)
        : 0;
  }
}
