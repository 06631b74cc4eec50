package dev.flotilla.raft.env;

import java.io.IOException;

/** Thrown when the disk is full. Unlike other I/O failures, the write can be retried later. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Guards against a cycle of causes. */
  private static final int MAX_CAUSES = 16;

  public DiskFullException(String message) {
    super(message);
  }

  public DiskFullException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns whether a full disk caused the failure. */
  public static boolean isCauseOf(Throwable failure) {
    Throwable cause = failure;
    for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
      if (cause instanceof DiskFullException
          || SystemError.NO_SPACE.isIn(cause.getMessage())
          || SystemError.QUOTA_EXCEEDED.isIn(cause.getMessage())) {
        return true;
      }
      cause = cause.getCause();
    }
    return false;
  }
}
