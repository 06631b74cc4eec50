package dev.flotilla.kv;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;

/**
 * A 32-bit hash of a command, stored in its session. The hash covers fields, not encoded bytes:
 * replicas and clients of different versions may encode the same command differently.
 */
final class CommandFingerprint {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private CommandFingerprint() {}

  /**
   * @param command with an operation on a key, or a batch
   */
  static int of(Command command) {
    HashStream64 hash = XXH3.hashStream();
    operation(hash, command);
    for (Command write : command.getBatch().getCommandsList()) {
      operation(hash, write);
    }
    return (int) hash.getAsLong();
  }

  private static void operation(HashStream64 hash, Command command) {
    hash.putInt(command.getOpCase().getNumber());
    switch (command.getOpCase()) {
      case PUT -> {
        Put put = command.getPut();
        bytes(hash, put.getKey()).putLong(put.getTtlMillis());
        bytes(condition(hash, put.getCondition()), put.getValue());
        if (put.getRestoredRevision() != 0) {
          hash.putLong(put.getRestoredRevision());
        }
      }
      case DELETE -> {
        Delete delete = command.getDelete();
        condition(bytes(hash, delete.getKey()), delete.getCondition())
            .putBoolean(delete.getReturnValue());
      }
      case ADD -> {
        Add add = command.getAdd();
        bytes(hash, add.getKey()).putLong(add.getTtlMillis()).putLong(add.getDelta());
        hash.putBoolean(add.hasMin()).putLong(add.getMin());
        hash.putBoolean(add.hasMax()).putLong(add.getMax());
      }
      case TOUCH -> {
        Touch touch = command.getTouch();
        condition(bytes(hash, touch.getKey()), touch.getCondition())
            .putLong(touch.getTtlMillis())
            .putBoolean(touch.getReturnValue());
      }
      case ASSIGN_SLOTS, TICK, BATCH, OP_NOT_SET -> {} // in a batch they are skipped
    }
  }

  private static HashStream64 bytes(HashStream64 hash, ByteString bytes) {
    return hash.putByteArray(bytes.toByteArray());
  }

  private static HashStream64 condition(HashStream64 hash, Condition condition) {
    return hash.putInt(condition.getTestCase().getNumber()).putLong(condition.getRevisionIs());
  }
}
