package dev.flotilla.kv.operation;

import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.operation.CommandOperation;

/** The operations of a transaction that never change their key. */
public final class KeyReads {
  private KeyReads() {}

  /**
   * @param command of an operation that {@linkplain CommandOperation#onlyReads only reads}
   */
  public static CommandResult evaluate(Command command, KeyState key) {
    CommandOperation operation = CommandOperation.of(command);
    if (!key.meets(operation.condition(command))) {
      return key.result(KeyResult.Code.CONDITION_FAILED, 0).toProto();
    }
    if (!operation.returnsValue(command)) {
      return key.result(KeyResult.Code.OK, 0).toProto();
    }
    DataRecord record = key.live();
    if (record == null) {
      return CommandResult.newBuilder().setStatus(Status.STATUS_NOT_FOUND).build();
    }
    long expiresAtMillis = record.expiresAtMillis();
    return KeyResult.returning(record).toProto().toBuilder()
        .setChangeRevision(record.changeRevision())
        .setExpiresInMillis(expiresAtMillis == 0 ? 0 : expiresAtMillis - key.clockMillis())
        .build();
  }
}
