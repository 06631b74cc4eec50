package dev.flotilla.raft.fsm;

import dev.flotilla.raft.env.StorageError;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the storage under a state machine fails. The state machine's logic is not at fault,
 * and the {@linkplain #error kind of error} decides what the node does. The state machine must not
 * be used again, except after a {@link NoSpaceException}.
 */
public class StateStorageException extends RuntimeException implements StorageError.Classified {
  private static final long serialVersionUID = 1L;

  private final StorageError error;

  /** Creates an exception. For {@code damage}, see {@link #isDamage}. */
  public StateStorageException(String message, boolean damage) {
    this(message, damage ? StorageError.DAMAGE : StorageError.DISK_FAILURE, null);
  }

  public StateStorageException(String message, boolean damage, Throwable cause) {
    this(message, damage ? StorageError.DAMAGE : StorageError.of(cause), cause);
  }

  public StateStorageException(String message, StorageError error, @Nullable Throwable cause) {
    super(message, cause);
    this.error = error;
  }

  @Override
  public final StorageError error() {
    return error;
  }

  /**
   * Returns whether the stored data certainly differs from what was written. The state is then lost
   * and must be rebuilt from the log or a snapshot. After a mere disk failure, the data may be
   * readable again later.
   */
  public final boolean isDamage() {
    return error == StorageError.DAMAGE;
  }
}
