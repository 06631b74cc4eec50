package dev.flotilla.backup.storage;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A failure of a {@link Target} that callers handle specially, unlike a plain IOException. */
public final class TargetException extends IOException {
  public enum Kind {
    /** A server error, throttling, a connection reset or a timeout. A retry may succeed. */
    TRANSIENT,
    /** The server has never responded, so its address is most likely wrong. */
    NEVER_REACHED,
    /** The target does not let this object be replaced or deleted. */
    PROTECTED,
    /** The object is in a cold storage class and cannot be read immediately. */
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
