package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.kv.operation.KeyOperation;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.txn.StepChecks;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import org.jspecify.annotations.Nullable;

/** Validates an operation on a single key. Each method returns an error message, or null. */
final class OperationChecks {
  private OperationChecks() {}

  /** Runs the checks that do not depend on settings. {@code write} is null for a read. */
  static @Nullable String validateFields(
      @Nullable KeyOperation write, Command command, ByteString key) {
    if (write != null) {
      String problem = write.validate(command);
      if (problem != null) {
        return problem;
      }
      long ttlMillis = write.ttlMillis(command);
      if (ttlMillis < 0 || ttlMillis > RecordFormat.MAX_TTL_MILLIS) {
        return "the time to live is out of range";
      }
      long atMillis = write.expiresAtMillis(command);
      if (atMillis < 0
          || atMillis > TxnLimits.MAX_EXPIRES_AT_MILLIS
          || command.getAheadMillis() < 0
          || command.getAheadMillis() > TxnLimits.MAX_EXPIRES_AT_MILLIS / 2) {
        return "the time of expiry is out of range";
      }
      if (atMillis != 0 && ttlMillis != 0) {
        return "a key has either a time to live or a time of expiry";
      }
    }
    if (command.getNote().size() > (write == null ? 0 : TxnLimits.MAX_NOTE_BYTES)) {
      return "the note is too long, or not of a write";
    }
    return key.isEmpty() ? "the key is empty" : null;
  }

  /** Runs the remaining checks, with the settings of the group that serves the key. */
  static @Nullable CommandResult validateLimits(
      @Nullable KeyOperation write, Command command, ByteString key, KvSettings settings) {
    if (key.size() > settings.maxKeyBytes()) {
      return StepChecks.invalid("the key is too long");
    }
    if (write != null && write.maxValueBytes(command) > settings.maxValueBytes()) {
      return ValueLimits.TOO_LONG;
    }
    return isSetToFalse(CommandOperation.of(command).condition(command))
        ? StepChecks.invalid("the condition is set to false")
        : null;
  }

  /** Protobuf allows {@code absent = false} and {@code present = false}, which mean nothing. */
  private static boolean isSetToFalse(Condition condition) {
    return switch (condition.getTestCase()) {
      case ABSENT -> !condition.getAbsent();
      case PRESENT -> !condition.getPresent();
      case REVISION_IS, CHANGE_REVISION_IS, TEST_NOT_SET -> false;
    };
  }
}
