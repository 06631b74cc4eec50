package dev.flotilla.kv.operation;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;

/**
 * A 32-bit hash of a command, which the client's session stores to distinguish a retry from a
 * different command with the same sequence number. The hash covers fields rather than encoded
 * bytes, because replicas and clients of different versions may encode the same command
 * differently.
 */
public final class CommandFingerprint {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private final HashStream64 hash = XXH3.hashStream();

  private CommandFingerprint() {}

  /** Returns the fingerprint of a single-key operation, a batch of them, or a Commit. */
  public static int of(Command command) {
    CommandFingerprint fingerprint = new CommandFingerprint();
    fingerprint.addOperation(command);
    for (Command write : command.getBatch().getCommandsList()) {
      fingerprint.addOperation(write);
    }
    if (command.hasCommit()) {
      // A Commit carries only one group's operations, which may differ between attempts, so the
      // transaction's coordinator supplies a fingerprint of all operations.
      fingerprint.add(command.getCommit().getFingerprint()).add(command.getCommit().getKeepValue());
    }
    return (int) fingerprint.hash.getAsLong();
  }

  private void addOperation(Command command) {
    hash.putInt(command.getOpCase().getNumber());
    KeyOperation operation = KeyOperations.of(command);
    // The operation is null unless the command is a single-key write. A batch does not execute
    // other commands, so their fields do not matter.
    if (operation != null) {
      operation.fingerprint(command, this);
    }
  }

  CommandFingerprint add(ByteString bytes) {
    hash.putByteArray(bytes.toByteArray());
    return this;
  }

  CommandFingerprint add(long number) {
    hash.putLong(number);
    return this;
  }

  CommandFingerprint add(boolean flag) {
    hash.putBoolean(flag);
    return this;
  }

  CommandFingerprint add(Condition condition) {
    hash.putInt(condition.getTestCase().getNumber()).putLong(condition.getRevisionIs());
    if (condition.hasChangeRevisionIs()) {
      hash.putLong(condition.getChangeRevisionIs());
    }
    if (condition.getAbsentSince() != 0) {
      hash.putLong(condition.getAbsentSince());
    }
    return this;
  }
}
