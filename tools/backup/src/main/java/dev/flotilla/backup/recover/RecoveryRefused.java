package dev.flotilla.backup.recover;

/** Thrown when a recovery cannot proceed. Message and advice are sentences for the operator. */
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
