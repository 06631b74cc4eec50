package dev.flotilla.control.move;

import java.time.Duration;

/**
 * The sizes and limits of moves (slot migrations). A move copies records in pages, freezes the
 * slots (blocks their requests) to copy the last changes, and finally deletes the source's copy.
 *
 * @param maxSlots the maximum number of slots per move; a quarter of this applies under client load
 * @param maxBytes the maximum size of a move, unless it has only one slot
 * @param parallelMoves the maximum number of concurrent moves in the cluster
 * @param pageBytes the size of a page; a quarter of this applies under load
 * @param backlogBytes the amount left to copy at or below which the slots are frozen
 * @param trimRecords the number of records deleted per log entry, at most 1,000
 * @param firstBytes the size of the first move under load; later moves grow with the measured rate
 * @param minPercent the minimum percentage of time that moves get under load, even if operators
 *     configure less
 * @param freezeLimit how long a first attempt may keep its slots frozen before it is aborted,
 *     unless the target has verified its copy by then
 */
public record MoveSettings(
    int maxSlots,
    long maxBytes,
    int parallelMoves,
    int pageBytes,
    int backlogBytes,
    int trimRecords,
    long firstBytes,
    int minPercent,
    Duration freezeLimit) {

  public static final MoveSettings DEFAULT =
      new MoveSettings(
          1_024, 32 << 20, 4, 256 << 10, 64 << 10, 1_000, 512 << 10, 1, Duration.ofMillis(300));

  public MoveSettings {
    if (maxSlots < 1
        || maxBytes < 1
        || parallelMoves < 1
        || pageBytes < 1
        || backlogBytes < 0
        || trimRecords < 1
        || firstBytes < 1
        || minPercent < 1
        || !freezeLimit.isPositive()) {
      throw new IllegalArgumentException("the limits of a move must be positive");
    }
  }
}
