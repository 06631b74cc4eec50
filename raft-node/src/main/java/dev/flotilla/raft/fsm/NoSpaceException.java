package dev.flotilla.raft.fsm;

/**
 * The disk is full. The state is unchanged and can be read. The same call succeeds later, once
 * there is room.
 */
public final class NoSpaceException extends StateStorageException {
  private static final long serialVersionUID = 1L;

  public NoSpaceException(String message, Throwable cause) {
    super(message, false, cause);
  }
}
