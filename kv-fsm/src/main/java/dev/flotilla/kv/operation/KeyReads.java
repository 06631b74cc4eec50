package dev.flotilla.kv.operation;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;

/** Evaluates the read-only operations of a transaction: condition checks and reads. */
public final class KeyReads {
  private KeyReads() {}

  /**
   * Returns the result of a {@linkplain CommandOperation#isReadOnly read-only} operation, without
   * any pages of a collection that it requests.
   *
   * @param nowMillis the present time, which may be later than that by which the key expires
   * @param aheadMillis how far the group's time is ahead of the nodes' wall clocks
   */
  public static CommandResult evaluate(
      Command command, KeyState key, long nowMillis, long aheadMillis) {
    CommandOperation operation = CommandOperation.of(command);
    if (!key.satisfies(operation.condition(command))) {
      return key.result(KeyResult.Code.CONDITION_FAILED, 0).toProto();
    }
    if (!operation.returnsValue(command)) {
      return key.result(KeyResult.Code.OK, 0).toProto();
    }
    Read read = command.getRead();
    DataRecord record = key.live();
    CommandResult.Builder result = CommandResult.newBuilder();
    // The time that comes with a present key is before its expiry.
    long clockMillis =
        record == null || record.isLive(nowMillis) ? nowMillis : record.expiresAtMillis() - 1;
    if (read.getAnyType()) {
      result.setClockMillis(clockMillis).setAheadMillis(aheadMillis);
    }
    if (record == null) {
      return result.setStatus(Status.STATUS_NOT_FOUND).build();
    }
    long expiresAtMillis = record.expiresAtMillis();
    if (read.getAnyType()) {
      result.setType(record.type()).setExpiresAtMillis(expiresAtMillis);
    } else if (record.isCollection()) {
      return KeyResult.wrongType(record).toProto();
    }
    if (exceedsStringLimit(record, read)) {
      result.setValueBytes(record.valueBytes());
    } else if (!read.getOmitValue()) {
      result.setValue(record.value());
    }
    return result
        .setStatus(Status.STATUS_OK)
        .setExisted(true)
        .setRevision(record.revision())
        .setChangeRevision(record.changeRevision())
        .setExpiresInMillis(expiresAtMillis == 0 ? 0 : expiresAtMillis - clockMillis)
        .build();
  }

  private static boolean exceedsStringLimit(DataRecord record, Read read) {
    return read.getAnyType()
        && read.getMaxStringBytes() != 0
        && !record.isCollection()
        && Integer.compareUnsigned(record.valueBytes(), read.getMaxStringBytes()) > 0;
  }
}
