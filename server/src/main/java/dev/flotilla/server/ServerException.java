package dev.flotilla.server;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a server cannot be configured or started. The message describes the problem, and
 * {@link #advice} suggests what to do next.
 */
public class ServerException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The kind of problem, which determines the process's exit code. */
  public enum Reason {
    /** A configuration file or a setting is invalid. */
    CONFIGURATION,
    /** An argument is out of range. */
    ARGUMENT,
    /** A given name does not exist in this cluster. */
    NOT_FOUND,
    /** The disk failed, or its data cannot be trusted. */
    STORAGE,
    OTHER
  }

  private final Reason reason;
  private final String advice;

  /** Creates an exception without a cause. The advice for the operator may be empty. */
  public ServerException(Reason reason, String message, String advice) {
    this(reason, message, advice, null);
  }

  public ServerException(Reason reason, String message, String advice, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.advice = advice;
  }

  public final Reason reason() {
    return reason;
  }

  public final String advice() {
    return advice;
  }

  /** Returns the message, which is never null. */
  public final String text() {
    return String.valueOf(getMessage());
  }
}
