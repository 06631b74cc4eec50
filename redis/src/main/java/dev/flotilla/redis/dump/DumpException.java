package dev.flotilla.redis.dump;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.Refusals;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a collection cannot be read or written, for example during an export or import. The
 * message is a sentence without a final period.
 */
public final class DumpException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean isClusterFailure;

  public DumpException(String message) {
    super(message);
    this.isClusterFailure = false;
  }

  /** Creates an exception from the response to a failed single-operation request. */
  public DumpException(KvAnswer answer) {
    super(Refusals.reason(cause(answer)));
    this.isClusterFailure = !isTooLarge(answer);
  }

  /** Returns whether the failure is unrelated to this key, so that others would fail too. */
  public boolean isClusterFailure() {
    return isClusterFailure;
  }

  /** Returns the failure of the operation that aborted a transaction, or else the argument. */
  public static KvAnswer cause(KvAnswer answer) {
    return answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
  }

  public static boolean isTooLarge(@Nullable KvAnswer answer) {
    return answer != null
        && cause(answer) instanceof KvAnswer.Failed failed
        && failed.code() == FailureCode.TOO_LARGE;
  }
}
