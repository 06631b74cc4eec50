package dev.flotilla.redis.dump;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.Refusals;
import org.jspecify.annotations.Nullable;

/** A collection could not be read or written. The message is a sentence without its full stop. */
public final class DumpException extends RuntimeException {
  private static final long serialVersionUID = 1;

  DumpException(String message) {
    super(message);
  }

  /** The reason in the answer to a request of one operation, which has failed. */
  static String reason(KvAnswer answer) {
    return Refusals.reason(cause(answer));
  }

  static KvAnswer cause(KvAnswer answer) {
    return answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
  }

  static boolean isTooLarge(@Nullable KvAnswer answer) {
    return answer != null
        && cause(answer) instanceof KvAnswer.Failed failed
        && failed.code() == FailureCode.TOO_LARGE;
  }
}
