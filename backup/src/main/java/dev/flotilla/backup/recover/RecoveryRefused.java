package dev.flotilla.backup.recover;

/** A recovery does not go on. The message and the advice are whole sentences. */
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
