package dev.flotilla.client;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.proto.operation.Conditions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Builds the protobuf messages (kv.proto) of {@link Request}s. Arrays are not copied. */
final class KeyMessages {
  private KeyMessages() {}

  static Put.Builder put(byte[] key, byte[] value) {
    return Put.newBuilder().setKey(unsafeWrap(key)).setValue(unsafeWrap(value));
  }

  static KvRequest.Write write(Put put) {
    return new KvRequest.Write(Command.newBuilder().setPut(put));
  }

  static KvRequest.Write delete(byte[] key, boolean returnValue) {
    Delete.Builder delete =
        Delete.newBuilder()
            .setKey(unsafeWrap(key))
            .setCondition(Conditions.NONE)
            .setReturnValue(returnValue);
    return new KvRequest.Write(Command.newBuilder().setDelete(delete));
  }

  /** Builds a write that changes only a key's time to live. */
  static KvRequest.Write touch(byte[] key, long ttlMillis, boolean returnValue) {
    Touch.Builder touch =
        Touch.newBuilder()
            .setKey(unsafeWrap(key))
            .setCondition(Conditions.NONE)
            .setTtlMillis(ttlMillis)
            .setReturnValue(returnValue);
    return new KvRequest.Write(Command.newBuilder().setTouch(touch));
  }

  /**
   * Builds a counter increment with no limit on the sum. Both bounds are set explicitly, as the
   * balancer does for an HTTP request. The same increment thus has the same fields through either
   * API, which a group needs in order to recognize it as a retry.
   */
  static Add.Builder add(byte[] key, long delta) {
    return Add.newBuilder()
        .setKey(unsafeWrap(key))
        .setDelta(delta)
        .setMin(Long.MIN_VALUE)
        .setMax(Long.MAX_VALUE);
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
