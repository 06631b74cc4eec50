package dev.flotilla.transfer;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when an import or export cannot continue. The message describes the problem, and the
 * advice tells the user what to do.
 */
public final class TransferException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The kind of failure, which determines the command's exit code. */
  public enum Reason {
    USAGE,
    UNAVAILABLE,
    OTHER
  }

  private final Reason reason;
  private final String advice;

  private TransferException(
      Reason reason, String message, String advice, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.advice = advice;
  }

  public static TransferException usage(String message, String advice) {
    return new TransferException(Reason.USAGE, message, advice, null);
  }

  public static TransferException unavailable(String message, String advice) {
    return new TransferException(Reason.UNAVAILABLE, message, advice, null);
  }

  public static TransferException failed(String message, String advice) {
    return new TransferException(Reason.OTHER, message, advice, null);
  }

  public static TransferException failed(String message, String advice, Throwable cause) {
    return new TransferException(Reason.OTHER, message, advice, cause);
  }

  public Reason reason() {
    return reason;
  }

  public String advice() {
    return advice;
  }
}
