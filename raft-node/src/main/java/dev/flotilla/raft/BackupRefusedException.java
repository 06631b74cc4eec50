package dev.flotilla.raft;

/** A node cannot give what a backup asks for. */
public final class BackupRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public enum Reason {
    /** Another node, or a later call, may succeed. */
    UNAVAILABLE,
    INVALID,
    /** The log no longer has the entries. */
    COMPACTED,
    /** The checkpoint is released. */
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
