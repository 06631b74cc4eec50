package dev.flotilla.redis.rdb;

/**
 * The bytes are not in Redis's format. The message names the place, and is a sentence without its
 * full stop.
 */
public final class RdbException extends RuntimeException {
  private static final long serialVersionUID = 1;

  RdbException(String message) {
    super(message, null, false, false);
  }
}
