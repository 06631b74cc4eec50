package dev.flotilla.transfer.etcd;

import io.grpc.Status;

/**
 * Thrown when a migration from etcd cannot continue. The message is a sentence without a final
 * period.
 */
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

  /**
   * Returns whether a size limit was exceeded, so that a smaller request or response may succeed.
   */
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
