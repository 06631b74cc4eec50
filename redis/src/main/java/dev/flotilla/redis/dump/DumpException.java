package dev.flotilla.redis.dump;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.Refusals;
import org.jspecify.annotations.Nullable;

/** A collection could not be read or written. The message is a sentence without its full stop. */
public final class DumpException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean isOfCluster;

  DumpException(String message) {
    super(message);
    this.isOfCluster = false;
  }

  /** For the answer to a request of one operation, which has failed. */
  DumpException(KvAnswer answer) {
    super(Refusals.reason(cause(answer)));
    this.isOfCluster = !isTooLarge(answer);
  }

  /** Whether the cause is not this key's content, so that other keys would fail too. */
  public boolean isOfCluster() {
    return isOfCluster;
  }

  /** Returns the failure of the operation that has failed a transaction, or else the answer. */
  public static KvAnswer cause(KvAnswer answer) {
    return answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
  }

  public static boolean isTooLarge(@Nullable KvAnswer answer) {
    return answer != null
        && cause(answer) instanceof KvAnswer.Failed failed
        && failed.code() == FailureCode.TOO_LARGE;
  }
}
