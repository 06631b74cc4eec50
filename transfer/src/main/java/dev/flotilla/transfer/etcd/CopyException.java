package dev.flotilla.transfer.etcd;

import io.grpc.Status;

/** The copy cannot go on. The message is a sentence without its full stop. */
public final class CopyException extends Exception {
  private static final long serialVersionUID = 1;

  private final Status.Code code;

  public CopyException(String message) {
    super(message);
    this.code = Status.Code.UNKNOWN;
  }

  public CopyException(String message, Exception cause) {
    super(message, cause);
    this.code =
        cause instanceof CopyException known ? known.code : Status.fromThrowable(cause).getCode();
  }

  public Status.Code code() {
    return code;
  }

  public boolean isCompacted() {
    return code == Status.Code.OUT_OF_RANGE && says("compacted");
  }

  /** Whether a smaller request or answer may succeed. */
  public boolean isTooLarge() {
    return says("too large")
        || says("too many operations")
        || says("exceeds maximum size")
        || says("larger than max");
  }

  private boolean says(String text) {
    return String.valueOf(getMessage()).contains(text);
  }
}
