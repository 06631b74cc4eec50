package dev.flotilla.client.routing.request;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import dev.flotilla.client.routing.request.KvRequest.Write;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;

/**
 * Builds the single-key writes of the HTTP API and the Java client; kv.proto explains their fields.
 * A group recognises a retry only by equal fields, also when it comes through the other API. Arrays
 * are not copied and must not be changed afterwards.
 */
public final class Writes {
  private Writes() {}

  public static Write put(byte[] key, byte[] value, Condition condition, long ttlMillis) {
    return put(key, value, condition, ttlMillis, /* keepTtl= */ false);
  }

  public static Write put(
      byte[] key, byte[] value, Condition condition, long ttlMillis, boolean keepTtl) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(unsafeWrap(key))
            .setValue(unsafeWrap(value))
            .setTtlMillis(ttlMillis)
            .setKeepTtl(keepTtl);
    if (condition.getTestCase() != Condition.TestCase.TEST_NOT_SET) {
      put.setCondition(condition); // an empty condition would waste log space
    }
    return new Write(Command.newBuilder().setPut(put));
  }

  public static Write delete(byte[] key, Condition condition, boolean returnValue) {
    Delete.Builder delete =
        Delete.newBuilder()
            .setKey(unsafeWrap(key))
            .setCondition(condition)
            .setReturnValue(returnValue);
    return new Write(Command.newBuilder().setDelete(delete));
  }

  /** Builds a write that gives a key a new TTL. */
  public static Write touch(byte[] key, Condition condition, long ttlMillis, boolean returnValue) {
    Touch.Builder touch =
        Touch.newBuilder()
            .setKey(unsafeWrap(key))
            .setCondition(condition)
            .setTtlMillis(ttlMillis)
            .setReturnValue(returnValue);
    return new Write(Command.newBuilder().setTouch(touch));
  }

  /** Builds a counter increment. Both bounds are set even if they restrict nothing. */
  public static Write add(byte[] key, long delta, long min, long max, long ttlMillis) {
    Add.Builder add =
        Add.newBuilder()
            .setKey(unsafeWrap(key))
            .setDelta(delta)
            .setMin(min)
            .setMax(max)
            .setTtlMillis(ttlMillis);
    return new Write(Command.newBuilder().setAdd(add));
  }
}
