package dev.flotilla.control.move;

import java.time.Duration;

/**
 * The sizes and limits of moves.
 *
 * @param maxSlots the maximum number of slots per move
 * @param maxBytes the maximum size of a move, unless it has only one slot
 * @param parallelMoves the maximum number of concurrent moves in the cluster
 * @param pageBytes the size of a page; a background page within a data centre has a quarter of this
 * @param freezeBacklogBytes the amount left to copy at or below which the slots are frozen
 * @param deleteBatchRecords the number of records deleted per log entry within a data centre, at
 *     most 250
 * @param firstMoveBytes the size of the first move within a data centre; later moves grow with the
 *     measured rate
 * @param freezeLimit how long a move may keep its slots frozen before it is aborted, unless the
 *     receiving group has verified its copy by then. Retries may get more time
 */
public record MoveSettings(
    int maxSlots,
    long maxBytes,
    int parallelMoves,
    int pageBytes,
    int freezeBacklogBytes,
    int deleteBatchRecords,
    long firstMoveBytes,
    Duration freezeLimit) {

  public static final MoveSettings DEFAULT =
      new MoveSettings(
          /* maxSlots= */ 256,
          /* maxBytes= */ 32 << 20,
          /* parallelMoves= */ 4,
          /* pageBytes= */ 256 << 10,
          /* freezeBacklogBytes= */ 64 << 10,
          /* deleteBatchRecords= */ 250,
          /* firstMoveBytes= */ 512 << 10,
          Duration.ofMillis(300));

  public MoveSettings {
    if (maxSlots < 1
        || maxBytes < 1
        || parallelMoves < 1
        || pageBytes < 1
        || freezeBacklogBytes < 0
        || deleteBatchRecords < 1
        || firstMoveBytes < 1
        || !freezeLimit.isPositive()) {
      throw new IllegalArgumentException("the limits of a move must be positive");
    }
  }
}
