package dev.flotilla.kv.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.proto.operation.ValueTypes;

/**
 * The result of a command that was executed on its key. Sessions store all fields, so that a
 * duplicate command gets the same bytes.
 *
 * @param number 0 unless the code has one
 * @param value empty unless the code has one
 */
public record KeyResult(Code code, long revision, boolean existed, long number, ByteString value) {
  /**
   * The largest value a command returns. Small, because a session stores results and is rewritten
   * on each command of its client.
   */
  public static final int MAX_VALUE_BYTES = 16 << 10;

  /** A status, and what comes with it. The ordinal is stored: append new codes at the end. */
  public enum Code {
    OK(Status.STATUS_OK, false),
    CONDITION_FAILED(Status.STATUS_CONDITION_FAILED, false),
    NUMBER(Status.STATUS_OK, true),
    OUT_OF_BOUNDS(Status.STATUS_OUT_OF_BOUNDS, true),
    NOT_A_NUMBER(Status.STATUS_NOT_A_NUMBER, false),
    VALUE(Status.STATUS_OK, false),
    VALUE_TOO_LARGE(Status.STATUS_VALUE_TOO_LARGE, true),
    /** Its number is that of the key's type. */
    WRONG_TYPE(Status.STATUS_INVALID, true),
    /** Its value is the quota's prefix. From level 6 on. */
    OVER_QUOTA(Status.STATUS_INVALID, false);

    private static final Code[] ALL = values();

    private final Status status;
    private final boolean hasNumber;

    Code(Status status, boolean hasNumber) {
      this.status = status;
      this.hasNumber = hasNumber;
    }
  }

  public KeyResult(Code code, long revision, boolean existed) {
    this(code, revision, existed, 0);
  }

  public KeyResult(Code code, long revision, boolean existed, long number) {
    this(code, revision, existed, number, ByteString.EMPTY);
  }

  static KeyResult returning(DataRecord record) {
    return new KeyResult(Code.VALUE, record.revision(), true, 0, record.value());
  }

  public static KeyResult overQuota(ByteString prefix) {
    return new KeyResult(Code.OVER_QUOTA, 0, false, 0, prefix);
  }

  static KeyResult wrongType(DataRecord record) {
    return new KeyResult(Code.WRONG_TYPE, record.revision(), true, record.type().getNumber());
  }

  /**
   * Reads an answer written by {@link #encode}.
   *
   * @throws IllegalStateException when its code is unknown
   */
  public static KeyResult decode(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes);
    int packed = reader.readByte();
    if (packed >>> 1 >= Code.ALL.length) {
      throw new IllegalStateException("unknown answer " + packed + " in a session");
    }
    KeyResult answer =
        new KeyResult(Code.ALL[packed >>> 1], reader.readNumber(), (packed & 1) != 0);
    if (answer.code.hasNumber) {
      return new KeyResult(answer.code, answer.revision, answer.existed, reader.readFixedLong());
    }
    if (answer.code == Code.OVER_QUOTA) {
      return overQuota(ByteString.copyFrom(reader.readRest()));
    }
    return answer.code == Code.VALUE
        ? new KeyResult(
            answer.code, answer.revision, true, 0, ByteString.copyFrom(reader.readRest()))
        : answer;
  }

  public byte[] encode() {
    RecordWriter writer =
        new RecordWriter(
                1 + RecordWriter.sizeOf(revision) + (code.hasNumber ? 8 : 0) + value.size())
            .writeByte(code.ordinal() << 1 | (existed ? 1 : 0))
            .writeNumber(revision);
    if (code.hasNumber) {
      writer.writeFixedLong(number);
    }
    return writer.writeBytes(value).toArray();
  }

  public CommandResult toProto() {
    if (code == Code.OVER_QUOTA) {
      return QuotaLimits.refusal(value);
    }
    CommandResult.Builder result =
        CommandResult.newBuilder()
            .setStatus(code.status)
            .setRevision(revision)
            .setExisted(existed)
            .setNumber(number);
    if (code == Code.VALUE) {
      result.setValue(value);
    } else if (code == Code.WRONG_TYPE) {
      ValueType type = ValueTypes.of((int) number);
      result.clearNumber().setType(type).setMessage(ValueTypes.wrongType(type));
    }
    return result.build();
  }
}
