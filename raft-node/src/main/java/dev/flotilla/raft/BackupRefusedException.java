package dev.flotilla.raft;

/** Thrown when a node cannot serve a backup request. */
public final class BackupRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public enum Reason {
    /** Another node, or a later call, may succeed. */
    UNAVAILABLE,
    INVALID,
    /** The requested entries have been compacted out of the log. */
    COMPACTED,
    /** The request reads a checkpoint that the node no longer keeps. */
    RELEASED
  }

  private final Reason reason;

  public BackupRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
