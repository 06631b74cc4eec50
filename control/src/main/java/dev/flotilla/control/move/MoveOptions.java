package dev.flotilla.control.move;

import java.util.function.LongSupplier;

/**
 * The options of a {@link SlotMover}. The wall clock is only displayed, and affects no decision.
 */
public record MoveOptions(LongSupplier wallMillis, MoveSettings settings, MoveListener listener) {
  public MoveOptions(LongSupplier wallMillis) {
    this(wallMillis, MoveSettings.DEFAULT, MoveListener.NONE);
  }
}
