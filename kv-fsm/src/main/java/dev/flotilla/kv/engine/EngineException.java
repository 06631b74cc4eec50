package dev.flotilla.kv.engine;

import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.fsm.StateStorageException;
import org.jspecify.annotations.Nullable;

/** Thrown if an engine's storage fails. */
public final class EngineException extends StateStorageException {
  private static final long serialVersionUID = 1L;

  public EngineException(String message, Throwable cause) {
    super(message, StorageError.of(cause), cause);
  }

  public EngineException(String message) {
    super(message, StorageError.DISK_FAILURE, null);
  }

  public EngineException(String message, StorageError error, @Nullable Throwable cause) {
    super(message, error, cause);
  }

  /** Returns an exception that reports corrupt stored data. */
  static EngineException damaged(String message) {
    return new EngineException(message, StorageError.DAMAGE, null);
  }
}
