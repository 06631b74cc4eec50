package dev.flotilla.backup.format;

import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when an operation on a target fails or is rejected. The message is for operators. */
public final class ArchiveException extends IOException {
  public enum Reason {
    /** A required object does not exist. */
    MISSING,
    DAMAGED,
    /** The encryption key is wrong or absent, or was given for unencrypted backups. */
    KEY,
    /** The object was written by a later release. */
    VERSION,
    /** The target's contents cannot satisfy the request, such as a time outside the log. */
    REFUSED,
    /** The target is full, unreachable or refuses access. */
    UNAVAILABLE,
    /** The target does not let an object be replaced or deleted. */
    PROTECTED,
    /** An object is in a cold storage class and cannot be read immediately, but is not damaged. */
    ARCHIVED
  }

  private final Reason reason;

  /** The name of the object that cannot be read, or an empty string. */
  private final String object;

  public ArchiveException(Reason reason, String message) {
    this(reason, message, null);
  }

  public ArchiveException(Reason reason, String message, @Nullable Throwable cause) {
    this(reason, cause instanceof ArchiveException known ? known.object : "", message, cause);
  }

  ArchiveException(Reason reason, String object, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.object = object;
  }

  public static ArchiveException missing(String object) {
    return new ArchiveException(Reason.MISSING, object, object + " is missing", null);
  }

  public static ArchiveException damaged(String object, String detail) {
    return new ArchiveException(Reason.DAMAGED, object, object + " is damaged: " + detail, null);
  }

  public static ArchiveException refused(String message) {
    return new ArchiveException(Reason.REFUSED, message);
  }

  public Reason reason() {
    return reason;
  }

  public boolean isFull() {
    return DiskFullException.isCauseOf(this)
        || (getCause() instanceof TargetException target
            && target.kind() == TargetException.Kind.FULL);
  }

  public boolean isCausedBy(String object) {
    return isUnreadableObject() && this.object.equals(object);
  }

  /** Returns whether the failure is limited to one object, so that others may still be readable. */
  public boolean isUnreadableObject() {
    return reason == Reason.MISSING || reason == Reason.DAMAGED || reason == Reason.ARCHIVED;
  }
}
