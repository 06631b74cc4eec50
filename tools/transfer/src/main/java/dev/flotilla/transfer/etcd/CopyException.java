package dev.flotilla.transfer.etcd;

import io.grpc.Status;

/** Thrown when a migration from etcd cannot continue. The message has no final period. */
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
    return code == Status.Code.OUT_OF_RANGE && messageContains("compacted");
  }

  /** Returns whether a size limit was exceeded, so that a smaller message may succeed. */
  public boolean isTooLarge() {
    return messageContains("too large")
        || messageContains("too many operations")
        || messageContains("exceeds maximum size")
        || messageContains("larger than max");
  }

  private boolean messageContains(String text) {
    return String.valueOf(getMessage()).contains(text);
  }
}
