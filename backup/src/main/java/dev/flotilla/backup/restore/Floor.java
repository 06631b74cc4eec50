package dev.flotilla.backup.restore;

import dev.flotilla.raft.fsm.AppliedPosition;

/**
 * The number at which the counters of a restored group continue. It must be above those of lost
 * writes, which no backup knows, and above those of every earlier restore.
 *
 * <p>No counter rises by a million a second. So counters that are below the microseconds since 1970
 * stay below them, and the clock is such a number. It is not raised further without need: a floor
 * ahead of the clock would be above that of the next restore.
 */
public final class Floor {
  /** Numbers below it are exact in JSON. */
  public static final long LIMIT = 1L << 53;

  /** Stands for the lost writes when the clock cannot. */
  private static final long MARGIN = 1L << 32;

  private static final long TERM_MARGIN = 1L << 16;

  /** A clock before the year 2005 was never set. */
  private static final long EARLIEST_MICROS = 1L << 50;

  /** No group keeps up an election a second. */
  private static final long MICROS_PER_TERM = 1_000_000;

  /**
   * Terms count the seconds since 2026, not since 1970. An empty replica climbs only 2^20 terms per
   * message, so each year adds 30 heartbeats to the time that a new member needs.
   */
  private static final long FIRST_TERM_MICROS = 1_767_225_600_000_000L;

  private Floor() {}

  /**
   * @param highest of all counters in the restored state
   * @param stateMicros the time of that state
   */
  public static long of(long highest, long stateMicros, long nowMicros) {
    if (highest < nowMicros && nowMicros >= EARLIEST_MICROS) {
      return nowMicros;
    }
    // The age keeps two restores of one state apart.
    return Math.max(nowMicros, highest + MARGIN + Math.max(0, nowMicros - stateMicros));
  }

  /**
   * Where the log of a restored group begins. Its term rises with the floor, because routers ignore
   * leaders and members of lower terms than they have seen.
   */
  public static AppliedPosition origin(long floor, long highestTerm) {
    long term = (floor - FIRST_TERM_MICROS) / MICROS_PER_TERM;
    return new AppliedPosition(floor, term > highestTerm ? term : highestTerm + TERM_MARGIN);
  }
}
