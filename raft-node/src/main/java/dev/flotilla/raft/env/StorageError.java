package dev.flotilla.raft.env;

import java.io.SyncFailedException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of error that the file system and the storage engine report, and what a node does about
 * each. Code that catches such an error asks {@link #of} and decides nothing else by itself.
 */
public enum StorageError {
  /** The engine takes no writes until its flushes and compactions catch up. The caller waits. */
  STALL,

  /**
   * The process lacks file descriptors or kernel memory, or an operation was cut short. The disk
   * and its data are intact. A file operation is retried, a snapshot is taken or sent again later,
   * and a replica whose engine has given up is reopened from its last flush and the log.
   */
  TRANSIENT,

  /** The disk or the user's quota is full. Writes are refused or wait, and reads go on. */
  DISK_FULL,

  /**
   * The disk has returned something other than what was written. The node stops, and its next start
   * rebuilds the data from the log or from other members.
   */
  DAMAGE,

  /**
   * The disk has failed, is read-only or forbids access, or the error is unknown. The node stops,
   * because it no longer knows what is on the disk (hazard H32 in docs/internals/hazards.md).
   */
  DISK_FAILURE;

  /** Guards against a cycle of causes. */
  private static final int MAX_CAUSES = 16;

  /** An exception that knows its kind. */
  public interface Classified {
    StorageError error();
  }

  /** Returns the kind of a failed storage operation, which any of its causes may reveal. */
  public static StorageError of(Throwable failure) {
    boolean isSync = false;
    Optional<StorageError> named = Optional.empty();
    Throwable cause = failure;
    for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
      if (cause instanceof Classified classified) {
        return classified.error();
      }
      isSync |= cause instanceof SyncFailedException;
      named = named.isPresent() ? named : namedIn(cause.getMessage());
    }
    StorageError kind = named.orElse(DISK_FAILURE);
    return isSync ? kind.inFsync() : kind;
  }

  /** A failed fsync may have dropped the pages, so that a retry would succeed without them. */
  public StorageError inFsync() {
    return this == TRANSIENT ? DISK_FAILURE : this;
  }

  /** Returns the kind of the temporary system error that a message names, if it names one. */
  public static Optional<StorageError> namedIn(@Nullable String message) {
    for (SystemError error : SystemError.values()) {
      StorageError kind = of(error);
      if (kind.isTemporary() && error.isIn(message)) {
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }

  private static StorageError of(SystemError error) {
    return switch (error) {
      case NO_SPACE, QUOTA_EXCEEDED -> DISK_FULL;
      case TOO_MANY_FILES, TOO_MANY_FILES_IN_SYSTEM, NO_MEMORY, INTERRUPTED, TRY_AGAIN -> TRANSIENT;
      case NO_SUCH_FILE, ADDRESS_IN_USE -> DISK_FAILURE;
    };
  }

  /** Returns whether the condition passes without harm, so that the node must not stop. */
  public boolean isTemporary() {
    return this != DAMAGE && this != DISK_FAILURE;
  }
}
