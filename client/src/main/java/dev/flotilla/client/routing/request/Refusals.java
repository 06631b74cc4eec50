package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Why a request had no effect, in the words that every protocol and the Java client use. */
public final class Refusals {
  private static final int MAX_NAMED_BYTES = 100;
  private static final Pattern OPERATION = Pattern.compile("operation (\\d{1,9})[ :]");

  private Refusals() {}

  /** The reason that an answer gives. */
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

  /** Names the operation that failed with its index and its key, and then the reason. */
  public static String reason(KvRequest.Txn txn, KvAnswer.OpFailed failed) {
    Command op = txn.ops().get(failed.op());
    CommandOperation operation = CommandOperation.of(op);
    String reason = reason(failed.cause());
    if (failed.cause() instanceof KvAnswer.ConditionFailed condition && condition.revision() != 0) {
      // The revision alone would not explain these two.
      if (operation.condition(op).hasChangeRevisionIs()) {
        reason = "the key has changed; its revision is " + condition.revision();
      } else if (operation.condition(op).hasAbsent()) {
        reason = "the key exists; its revision is " + condition.revision();
      }
    }
    return "operation %s (%s '%s'): %s"
        .formatted(failed.op(), operation.text(), printable(operation.key(op)), reason);
  }

  /** The same for an operation that could not be read. */
  public static String reason(int index, String reason) {
    return "operation " + index + ": " + reason;
  }

  /** The index in a reason of this class; empty if it is not about one operation. */
  public static OptionalInt operationOf(String reason) {
    Matcher start = OPERATION.matcher(reason);
    return start.lookingAt()
        ? OptionalInt.of(Integer.parseInt(start.group(1)))
        : OptionalInt.empty();
  }

  /** The beginning of a key, without control characters. */
  public static String printable(ByteString key) {
    return key.substring(0, Math.min(key.size(), MAX_NAMED_BYTES))
            .toStringUtf8()
            .replaceAll("\\p{Cc}", "")
        + (key.size() > MAX_NAMED_BYTES ? "..." : "");
  }
}
