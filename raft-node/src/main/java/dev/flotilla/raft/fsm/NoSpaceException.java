package dev.flotilla.raft.fsm;

import dev.flotilla.raft.env.StorageError;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by a state machine when the disk is full. The state is unchanged and can be read, and the
 * same call succeeds once space is available.
 */
public final class NoSpaceException extends StateStorageException {
  private static final long serialVersionUID = 1L;

  public NoSpaceException(String message, @Nullable Throwable cause) {
    super(message, StorageError.DISK_FULL, cause);
  }
}
