package dev.flotilla.raft.env;

import java.io.IOException;

/** Thrown when the disk is full. Unlike other I/O failures, the write can be retried later. */
public final class DiskFullException extends IOException implements StorageError.Classified {
  private static final long serialVersionUID = 1L;

  public DiskFullException(String message) {
    super(message);
  }

  public DiskFullException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns whether a full disk caused the failure. */
  public static boolean isCauseOf(Throwable failure) {
    return StorageError.of(failure) == StorageError.DISK_FULL;
  }

  @Override
  public StorageError error() {
    return StorageError.DISK_FULL;
  }
}
