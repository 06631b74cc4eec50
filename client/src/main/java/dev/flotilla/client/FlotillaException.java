package dev.flotilla.client;

/**
 * Thrown when a blocking call of the client fails. The subclass says whether the request may have
 * taken effect.
 */
public abstract sealed class FlotillaException extends RuntimeException
    permits NotAppliedException, UnknownOutcomeException {
  private static final long serialVersionUID = 1L;

  FlotillaException(String message) {
    super(message);
  }
}
