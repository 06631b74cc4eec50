package dev.flotilla.raft.fsm;

/**
 * Thrown when the disk under a state machine failed, or the data on it is damaged. The state
 * machine's logic is not at fault. The process cannot continue, except after a {@link
 * NoSpaceException}.
 */
public class StateStorageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean damage;

  /** Creates an exception. For {@code damage}, see {@link #isDamage}. */
  public StateStorageException(String message, boolean damage) {
    super(message);
    this.damage = damage;
  }

  public StateStorageException(String message, boolean damage, Throwable cause) {
    super(message, cause);
    this.damage = damage;
  }

  /**
   * Returns whether the stored data certainly differs from what was written. The state is then lost
   * and must be rebuilt from the log or a snapshot. After a mere disk failure, the data may be
   * readable again later.
   */
  public final boolean isDamage() {
    return damage;
  }
}
