package dev.flotilla.transfer.resp;

/** A server's answer ends the copy. The message is a sentence without its full stop. */
public final class RefusalException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public RefusalException(String message) {
    super(message);
  }

  public RefusalException(String message, Exception cause) {
    super(message, cause);
  }
}
