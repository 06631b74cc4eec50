package dev.flotilla.control.move;

import java.util.function.LongSupplier;

/**
 * What a mover needs besides its connections.
 *
 * @param wallMillis milliseconds since 1970. Only shown to operators; no decision depends on it
 */
public record MoveOptions(LongSupplier wallMillis, MoveSettings settings, MoveListener listener) {
  public MoveOptions(LongSupplier wallMillis) {
    this(wallMillis, MoveSettings.DEFAULT, MoveListener.NONE);
  }
}
