package dev.flotilla.kv.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;

/**
 * The result of a single-key command. The client's session stores all fields, so that a retried
 * command receives an identical response.
 *
 * @param existed whether the key existed before the command
 * @param number a counter's value, a value's size or a type's number, depending on the code, or 0
 *     if the code has no number
 * @param value the returned bytes, or empty if the code has no value
 */
public record KeyResult(Code code, long revision, boolean existed, long number, ByteString value) {
  /** A returned value must be small, because a session is rewritten on each client command. */
  public static final int MAX_VALUE_BYTES = 16 << 10;

  /** The kind of result. Ordinals are stored, so new codes must be appended. */
  public enum Code {
    OK(Status.STATUS_OK, /* hasNumber= */ false),
    CONDITION_FAILED(Status.STATUS_CONDITION_FAILED, /* hasNumber= */ false),
    NUMBER(Status.STATUS_OK, /* hasNumber= */ true),
    OUT_OF_BOUNDS(Status.STATUS_OUT_OF_BOUNDS, /* hasNumber= */ true),
    NOT_A_NUMBER(Status.STATUS_NOT_A_NUMBER, /* hasNumber= */ false),
    VALUE(Status.STATUS_OK, /* hasNumber= */ false),
    VALUE_TOO_LARGE(Status.STATUS_VALUE_TOO_LARGE, /* hasNumber= */ true),
    /** The key is not a string. The result's number identifies the key's type. */
    WRONG_TYPE(Status.STATUS_INVALID, /* hasNumber= */ true),
    /** A quota is full, and the result's value is its key prefix. */
    OVER_QUOTA(Status.STATUS_INVALID, /* hasNumber= */ false);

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

  static KeyResult withValueOf(DataRecord record) {
    return new KeyResult(Code.VALUE, record.revision(), /* existed= */ true, 0, record.value());
  }

  public static KeyResult overQuota(ByteString prefix) {
    return new KeyResult(Code.OVER_QUOTA, 0, /* existed= */ false, 0, prefix);
  }

  static KeyResult wrongType(DataRecord record) {
    return new KeyResult(
        Code.WRONG_TYPE, record.revision(), /* existed= */ true, record.type().getNumber());
  }

  /** Decodes {@link #encode}. Throws {@code IllegalStateException} if the code is unknown. */
  public static KeyResult decode(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes);
    int packed = reader.readByte();
    if (packed >>> 1 >= Code.ALL.length) {
      throw new IllegalStateException("unknown answer " + packed + " in a session");
    }
    KeyResult decoded =
        new KeyResult(Code.ALL[packed >>> 1], reader.readNumber(), (packed & 1) != 0);
    if (decoded.code.hasNumber) {
      return new KeyResult(decoded.code, decoded.revision, decoded.existed, reader.readFixedLong());
    }
    if (decoded.code == Code.OVER_QUOTA) {
      return overQuota(ByteString.copyFrom(reader.readRest()));
    }
    return decoded.code == Code.VALUE
        ? new KeyResult(
            decoded.code,
            decoded.revision,
            /* existed= */ true,
            0,
            ByteString.copyFrom(reader.readRest()))
        : decoded;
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
      result.clearNumber().setType(type).setMessage(ValueTypes.wrongTypeMessage(type));
    }
    return result.build();
  }
}
