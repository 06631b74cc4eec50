package dev.flotilla.backup.recover;

/**
 * Thrown when a recovery from quorum loss cannot proceed. The message and the advice are complete
 * sentences for the operator.
 */
public final class RecoveryRefused extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String advice;

  RecoveryRefused(String message, String advice) {
    super(message);
    this.advice = advice;
  }

  public String advice() {
    return advice;
  }
}
