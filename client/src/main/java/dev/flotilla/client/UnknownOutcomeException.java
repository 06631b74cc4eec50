package dev.flotilla.client;

/** Thrown when a write may have taken effect, or may still do so. See {@link Outcome.Unknown}. */
public final class UnknownOutcomeException extends FlotillaException {
  private static final long serialVersionUID = 1L;

  UnknownOutcomeException(String message) {
    super(message);
  }
}
