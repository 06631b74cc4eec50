package dev.flotilla.control.secret;

/** Signals that the nodes cannot be made to require the secret. The message says what to do. */
public final class SecretException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  SecretException(String message) {
    super(message, null, false, false);
  }
}
