package dev.flotilla.backup.format;

import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A target cannot give or take what was asked for. The message is for operators. */
public final class ArchiveException extends IOException {
  public enum Reason {
    /** An object that must exist does not. */
    MISSING,
    DAMAGED,
    /** The key is wrong, is absent, or was given for backups that have none. */
    KEY,
    /** A later release wrote it. */
    VERSION,
    /** The request does not fit what the target holds, such as a time in a gap. */
    REFUSED,
    /** The target is full, unreachable or refuses access. */
    UNAVAILABLE,
    /** The target does not let an object be replaced or deleted. */
    PROTECTED,
    /** An object is in a storage class that cannot be read at once. It is not damaged. */
    ARCHIVED
  }

  private final Reason reason;

  public ArchiveException(Reason reason, String message) {
    this(reason, message, null);
  }

  public ArchiveException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public static ArchiveException missing(String object) {
    return new ArchiveException(Reason.MISSING, object + " is missing");
  }

  public static ArchiveException damaged(String object, String how) {
    return new ArchiveException(Reason.DAMAGED, object + " is damaged: " + how);
  }

  public static ArchiveException refused(String message) {
    return new ArchiveException(Reason.REFUSED, message);
  }

  public Reason reason() {
    return reason;
  }

  /** Whether the target has no room left. */
  public boolean isFull() {
    return DiskFullException.isCauseOf(this)
        || (getCause() instanceof TargetException target
            && target.kind() == TargetException.Kind.FULL);
  }

  /** Whether this object is the one at fault. */
  public boolean names(String object) {
    return concernsOneObject() && String.valueOf(getMessage()).contains(object + " ");
  }

  /** Whether one object is at fault, so that others may still be read. */
  public boolean concernsOneObject() {
    return reason == Reason.MISSING || reason == Reason.DAMAGED || reason == Reason.ARCHIVED;
  }
}
