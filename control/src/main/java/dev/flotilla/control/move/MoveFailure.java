package dev.flotilla.control.move;

import java.util.Objects;
import java.util.concurrent.CompletionException;

/** The failure of a step of a move (slot migration), with a message for operators. */
final class MoveFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_MESSAGE_CHARS = 300;

  private final boolean tooBusy;

  private MoveFailure(String message, boolean tooBusy) {
    super(message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)), null, false, false);
    this.tooBusy = tooBusy;
  }

  MoveFailure(String message) {
    this(message, /* tooBusy= */ false);
  }

  /** Returns a failure meaning that the slots changed faster than the attempt could copy them. */
  static MoveFailure tooBusy(String message) {
    return new MoveFailure(message, /* tooBusy= */ true);
  }

  static MoveFailure of(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof MoveFailure known
        ? known
        : new MoveFailure(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
  }

  boolean isTooBusy() {
    return tooBusy;
  }

  String reason() {
    return Objects.requireNonNull(getMessage());
  }
}
