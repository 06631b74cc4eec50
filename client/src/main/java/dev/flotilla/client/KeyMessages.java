package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Read;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Builds the parts of {@link Request}s (kv.proto) that only the Java client sends. */
final class KeyMessages {
  private KeyMessages() {}

  static KvRequest.Write write(Put put) {
    return new KvRequest.Write(Command.newBuilder().setPut(put));
  }

  static KvRequest.Write write(Add add) {
    return new KvRequest.Write(Command.newBuilder().setAdd(add));
  }

  /** Builds the read operation of a transaction. */
  static Command read(ByteString key) {
    return Command.newBuilder().setRead(Read.newBuilder().setKey(key)).build();
  }

  static Command check(ByteString key, Condition condition) {
    return Command.newBuilder()
        .setCheck(Check.newBuilder().setKey(key).setCondition(condition))
        .build();
  }

  static Command withCondition(Command op, Condition condition) {
    Command.Builder changed = op.toBuilder();
    switch (op.getOpCase()) {
      case PUT -> changed.setPut(op.getPut().toBuilder().setCondition(condition));
      case DELETE -> changed.setDelete(op.getDelete().toBuilder().setCondition(condition));
      case TOUCH -> changed.setTouch(op.getTouch().toBuilder().setCondition(condition));
      case ADD -> changed.setAdd(op.getAdd().toBuilder().setCondition(condition));
      case READ -> changed.setRead(op.getRead().toBuilder().setCondition(condition));
      default -> throw new IllegalArgumentException("it takes no condition: " + op.getOpCase());
    }
    return changed.build();
  }

  /** Builds a condition on the revision of the last change to a key's value or time to live. */
  static Condition changeRevisionIs(long changeRevision) {
    if (changeRevision < 0) {
      throw new IllegalArgumentException("a change revision is 0 or more: " + changeRevision);
    }
    return Conditions.changeRevisionIs(changeRevision);
  }

  /** Converts a time to live to milliseconds. Rejects 0, which means "no expiry" on the wire. */
  static long millis(Duration timeToLive) {
    long millis = TimeUnit.MILLISECONDS.convert(timeToLive); // the server checks the upper limit
    if (millis < 1) {
      throw new IllegalArgumentException(
          "a time to live must be a millisecond or more: " + timeToLive);
    }
    return millis;
  }
}
