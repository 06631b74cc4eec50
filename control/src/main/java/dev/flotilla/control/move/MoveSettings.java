package dev.flotilla.control.move;

import java.time.Duration;

/**
 * The sizes and limits of moves.
 *
 * @param maxSlots of a move; a quarter of it under load
 * @param maxBytes of a move, unless it has one slot
 * @param parallelMoves in the whole cluster
 * @param pageBytes of a page; a quarter of it under load
 * @param backlogBytes the slots are frozen once no more than this is left to copy
 * @param trimRecords deleted by one log entry; at most 1,000
 * @param firstBytes of the first move under load; later ones grow with the measured pace
 * @param minPercent the share of the time that moves get under load, even if operators allow less
 * @param freezeLimit a first attempt is aborted if its slots are frozen this long without a seal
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
