package dev.flotilla.transfer.resp;

import org.jspecify.annotations.Nullable;

/** Thrown when a migration's server is unreachable or not ready. A retry may succeed. */
public final class OutageException extends RedisServerException {
  private static final long serialVersionUID = 1;

  public OutageException(String message, @Nullable Exception cause) {
    super(message, cause);
  }
}
