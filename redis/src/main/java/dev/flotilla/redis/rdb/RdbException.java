package dev.flotilla.redis.rdb;

/**
 * Thrown when input is not valid RDB data. The message includes the byte offset, and has no
 * trailing period.
 */
public final class RdbException extends RuntimeException {
  private static final long serialVersionUID = 1;

  RdbException(String message) {
    super(message, null, false, false);
  }
}
