package dev.flotilla.server;

import org.jspecify.annotations.Nullable;

/**
 * Why a server cannot be configured or started. The message says what is wrong, the advice what to
 * do next.
 */
public class ServerException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The kind of problem, by which a program chooses its exit code. */
  public enum Reason {
    /** A file or a setting is wrong. */
    CONFIGURATION,
    /** An argument is out of range. */
    ARGUMENT,
    /** A name stands for nothing in this cluster. */
    NOT_FOUND,
    /** The disk failed, or its data cannot be trusted. */
    STORAGE,
    OTHER
  }

  private final Reason reason;
  private final String advice;

  /**
   * @param advice what to do next; may be empty
   */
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

  /** The message, which is never null. */
  public final String text() {
    return String.valueOf(getMessage());
  }
}
