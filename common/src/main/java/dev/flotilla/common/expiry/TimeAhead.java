package dev.flotilla.common.expiry;

import dev.flotilla.common.operation.TxnLimits;

/**
 * Converts expiry times between the wall clock and a group whose time is ahead of it. The time 0
 * stands for no expiry, and stays so.
 */
public final class TimeAhead {
  private TimeAhead() {}

  public static long toWallClock(long groupMillis, long aheadMillis) {
    return groupMillis == 0 ? 0 : Math.max(1, groupMillis - aheadMillis);
  }

  /** Returns the group's time, which is at most the latest that a key may expire at. */
  public static long toGroupTime(long wallMillis, long aheadMillis) {
    return wallMillis == 0
        ? 0
        : Math.min(wallMillis, TxnLimits.MAX_EXPIRES_AT_MILLIS - aheadMillis) + aheadMillis;
  }
}
