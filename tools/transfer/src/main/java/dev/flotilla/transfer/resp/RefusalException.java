package dev.flotilla.transfer.resp;

/**
 * Thrown when a server's reply is a non-retryable error, which aborts a live Redis migration. The
 * message is a sentence without a final period.
 */
public final class RefusalException extends RedisServerException {
  private static final long serialVersionUID = 1;

  public RefusalException(String message) {
    super(message, null);
  }

  public RefusalException(String message, Exception cause) {
    super(message, cause);
  }
}
