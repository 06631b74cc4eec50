package dev.flotilla.raft.fsm;

/**
 * Thrown by a state machine when the disk is full. The state is unchanged and can be read, and the
 * same call succeeds once space is available.
 */
public final class NoSpaceException extends StateStorageException {
  private static final long serialVersionUID = 1L;

  public NoSpaceException(String message, Throwable cause) {
    super(message, /* damage= */ false, cause);
  }
}
