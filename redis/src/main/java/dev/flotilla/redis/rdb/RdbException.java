package dev.flotilla.redis.rdb;

/** Thrown for invalid RDB data. The message has the byte offset, and no trailing period. */
public final class RdbException extends RuntimeException {
  private static final long serialVersionUID = 1;

  RdbException(String message) {
    super(message, null, false, false);
  }
}
