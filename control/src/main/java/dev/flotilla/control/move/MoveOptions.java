package dev.flotilla.control.move;

import java.util.function.LongSupplier;

/**
 * The options of a {@link SlotMover}, which migrates slots between groups.
 *
 * @param wallMillis supplies the milliseconds since the Unix epoch, which are only displayed to
 *     operators and affect no decision
 */
public record MoveOptions(LongSupplier wallMillis, MoveSettings settings, MoveListener listener) {
  public MoveOptions(LongSupplier wallMillis) {
    this(wallMillis, MoveSettings.DEFAULT, MoveListener.NONE);
  }
}
