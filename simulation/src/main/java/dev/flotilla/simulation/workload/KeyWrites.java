package dev.flotilla.simulation.workload;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import dev.flotilla.client.routing.request.KvRequest.Write;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.proto.operation.Conditions;

/** Factory methods for the single-key write requests of simulated clients. */
final class KeyWrites {
  private KeyWrites() {}

  static Write put(byte[] key, byte[] value, Condition condition, long ttlMillis) {
    Put.Builder put = Put.newBuilder().setKey(unsafeWrap(key)).setValue(unsafeWrap(value));
    if (!condition.equals(Conditions.NONE)) {
      put.setCondition(condition);
    }
    return new Write(Command.newBuilder().setPut(put.setTtlMillis(ttlMillis)));
  }

  static Write delete(byte[] key, Condition condition, boolean returnValue) {
    Delete.Builder delete = Delete.newBuilder().setKey(unsafeWrap(key)).setCondition(condition);
    return new Write(Command.newBuilder().setDelete(delete.setReturnValue(returnValue)));
  }

  /** Returns a write that gives a key a new TTL and returns its value. */
  static Write getAndTouch(byte[] key, long ttlMillis) {
    Touch.Builder touch = Touch.newBuilder().setKey(unsafeWrap(key)).setCondition(Conditions.NONE);
    return new Write(
        Command.newBuilder().setTouch(touch.setTtlMillis(ttlMillis).setReturnValue(true)));
  }

  /** Returns a write that adds to a counter, unless the sum would be below {@code min}. */
  static Write add(byte[] key, long delta, long min) {
    Add.Builder add = Add.newBuilder().setKey(unsafeWrap(key)).setDelta(delta);
    return new Write(Command.newBuilder().setAdd(add.setMin(min).setMax(Long.MAX_VALUE)));
  }
}
