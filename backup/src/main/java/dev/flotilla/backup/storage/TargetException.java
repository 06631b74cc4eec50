package dev.flotilla.backup.storage;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A failure of a target that callers treat in a way of its own. Any other is an IOException. */
public final class TargetException extends IOException {
  public enum Kind {
    /** An error of the server, throttling, a reset or a stall. The same call may soon succeed. */
    PASSING,
    /** The server has never answered, so its address is most likely wrong. */
    UNREACHED,
    /** The target does not let this object be replaced or deleted. */
    PROTECTED,
    /** The object is in a storage class that cannot be read at once. */
    ARCHIVED,
    /** A bucket has reached its quota. */
    FULL
  }

  private final Kind kind;

  public TargetException(Kind kind, String message) {
    this(kind, message, null);
  }

  public TargetException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
