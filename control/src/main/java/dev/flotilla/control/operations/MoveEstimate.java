package dev.flotilla.control.operations;

import dev.flotilla.proto.control.v1.Pace;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.level.Levels;

/** Estimates how long it will take to migrate the remaining slots of a resharding. */
final class MoveEstimate {
  /** The time without a completed migration after which the recorded rate is too old to use. */
  private static final long STALE_MILLIS = 30_000;

  /**
   * The minimum elapsed time for using the mean rate. Before that, the time spent bootstrapping a
   * new group would distort it.
   */
  private static final long MIN_ELAPSED_MILLIS = 10_000;

  private MoveEstimate() {}

  /** Returns the remaining seconds at the recently recorded {@link Pace}, or 0 if unknown. */
  static long remainingSeconds(Resharding change, int level, int slotsLeft, long nowMillis) {
    Pace rate = change.getPace();
    if (rate.getSlots() > 0 && nowMillis - rate.getMeasuredAtMillis() < STALE_MILLIS) {
      return Math.ceilDiv(rate.getMillis() * slotsLeft, rate.getSlots() * 1_000);
    }
    // The mean rate is less accurate, because it counts outages as working time. It is a fallback
    // for releases before 0.4, which record no recent rate, and which may still run the migrations
    // below this level.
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
