package dev.flotilla.client;

/**
 * Thrown when a watch cannot deliver the changes since its position, because they have been
 * compacted or the position belongs to another history. Start a new watch, and then list the keys.
 * The reason is {@link Outcome.Reason#INVALID}.
 */
public final class ChangesLostException extends NotAppliedException {
  private static final long serialVersionUID = 1L;

  ChangesLostException(String message) {
    super(Outcome.Reason.INVALID, message);
  }
}
