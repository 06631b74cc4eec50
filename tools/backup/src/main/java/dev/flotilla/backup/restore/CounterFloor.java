package dev.flotilla.backup.restore;

import dev.flotilla.raft.fsm.AppliedPosition;

/**
 * Computes the floor: the value at which the counters of a restored group (log indexes, revisions
 * and slot table versions) resume. The floor must exceed the counters of lost writes, which no
 * backup records, and those of every earlier restore.
 *
 * <p>No counter grows by a million per second, so a counter below the current time in microseconds
 * since 1970 stays below it. The current time is therefore a safe floor. A higher value is used
 * only when necessary, because a floor ahead of the clock could exceed the floor of the next
 * restore.
 */
public final class CounterFloor {
  /** The bound below which integers are exact in JSON. */
  public static final long LIMIT = 1L << 53;

  /** The allowance for lost writes when the clock cannot serve as the floor. */
  private static final long MARGIN = 1L << 32;

  private static final long TERM_MARGIN = 1L << 16;

  /** A time in 2005. A clock that shows an earlier time is assumed to be unset. */
  private static final long EARLIEST_MICROS = 1L << 50;

  /** The initial term grows by one per second, as no group sustains one election per second. */
  private static final long MICROS_PER_TERM = 1_000_000;

  /**
   * The start of 2026, from which initial terms count seconds. Counting from 1970 would slow down
   * new members: as a guard against forged terms, a replica raises its term by at most 2^20 per
   * message, so an empty replica, which starts at term 0, needs 30 heartbeats for each year
   * counted.
   */
  private static final long FIRST_TERM_MICROS = 1_767_225_600_000_000L;

  private CounterFloor() {}

  /** Returns the floor, given the restored state's highest counter and its time. */
  public static long of(long highest, long stateMicros, long nowMicros) {
    if (highest < nowMicros && nowMicros >= EARLIEST_MICROS) {
      return nowMicros;
    }
    // Adding the state's age gives two restores of the same state different floors.
    return Math.max(nowMicros, highest + MARGIN + Math.max(0, nowMicros - stateMicros));
  }

  /**
   * Returns the position at which the log of a restored group begins. The term rises with the
   * floor, because balancers and clients ignore leaders and members with lower terms than they have
   * seen.
   */
  public static AppliedPosition origin(long floor, long highestTerm) {
    long term = (floor - FIRST_TERM_MICROS) / MICROS_PER_TERM;
    return new AppliedPosition(floor, term > highestTerm ? term : highestTerm + TERM_MARGIN);
  }
}
