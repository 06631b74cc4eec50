package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;

/** Formats the messages that explain why a request had no effect, for all protocols and clients. */
public final class Refusals {
  private static final int MAX_PRINTED_KEY_BYTES = 100;

  private Refusals() {}

  /** Returns the message for a response that reports a failure. */
  public static String reason(KvAnswer answer) {
    return switch (answer) {
      case KvAnswer.ConditionFailed failed ->
          failed.revision() == 0
              ? "the key is absent"
              : "the key's revision is " + failed.revision();
      case KvAnswer.OutOfBounds refused ->
          "the counter is " + refused.value() + "; the sum would be outside its bounds";
      case KvAnswer.Failed failed -> failed.message();
      default -> throw new IllegalArgumentException("not a refusal: " + answer.getClass());
    };
  }

  /** Returns a message with the failed operation's index and key, and the reason. */
  public static String reason(KvRequest.Txn txn, KvAnswer.OpFailed failed) {
    Command op = txn.ops().get(failed.op());
    CommandOperation operation = CommandOperation.of(op);
    String reason = reason(failed.cause());
    if (failed.cause() instanceof KvAnswer.ConditionFailed condition && condition.revision() != 0) {
      // The revision alone would not explain these two conditions.
      if (operation.condition(op).hasChangeRevisionIs()) {
        reason = "the key has changed; its revision is " + condition.revision();
      } else if (operation.condition(op).hasAbsent()) {
        reason = "the key exists; its revision is " + condition.revision();
      }
    }
    return "operation %s (%s '%s'): %s"
        .formatted(failed.op(), operation.label(), printable(operation.key(op)), reason);
  }

  /** Returns a message with the index of an operation that could not be parsed, and the reason. */
  public static String reason(int index, String reason) {
    return "operation " + index + ": " + reason;
  }

  /** Returns the beginning of a key, without control characters. */
  public static String printable(ByteString key) {
    return key.substring(0, Math.min(key.size(), MAX_PRINTED_KEY_BYTES))
            .toStringUtf8()
            .replaceAll("\\p{Cc}", "")
        + (key.size() > MAX_PRINTED_KEY_BYTES ? "..." : "");
  }
}
