package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;

/**
 * The result of a command that was executed on its key. Sessions store all fields, so that a
 * duplicate command gets the same bytes.
 *
 * @param number the counter's value or the value's size if the code has one; otherwise 0
 * @param value empty unless the code has one
 */
record KeyResult(Code code, long revision, boolean existed, long number, ByteString value) {
  /** The ordinal is stored: append new codes at the end. */
  enum Code {
    OK,
    CONDITION_FAILED,
    ADDED,
    OUT_OF_BOUNDS,
    NOT_A_NUMBER,
    VALUE,
    VALUE_TOO_LARGE;

    private static final Code[] ALL = values();
  }

  KeyResult(Code code, long revision, boolean existed) {
    this(code, revision, existed, 0);
  }

  KeyResult(Code code, long revision, boolean existed, long number) {
    this(code, revision, existed, number, ByteString.EMPTY);
  }

  static KeyResult returning(DataRecord record) {
    return new KeyResult(Code.VALUE, record.revision(), true, 0, record.value());
  }

  private boolean hasNumber() {
    return code == Code.ADDED || code == Code.OUT_OF_BOUNDS || code == Code.VALUE_TOO_LARGE;
  }

  /**
   * Reads an answer written by {@link #encode}.
   *
   * @throws IllegalStateException when its code is unknown
   */
  static KeyResult decode(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes);
    int packed = reader.readByte();
    if (packed >>> 1 >= Code.ALL.length) {
      throw new IllegalStateException("unknown answer " + packed + " in a session");
    }
    KeyResult answer =
        new KeyResult(Code.ALL[packed >>> 1], reader.readNumber(), (packed & 1) != 0);
    if (answer.hasNumber()) {
      return new KeyResult(answer.code, answer.revision, answer.existed, reader.readFixedLong());
    }
    return answer.code == Code.VALUE
        ? new KeyResult(
            answer.code, answer.revision, true, 0, ByteString.copyFrom(reader.readRest()))
        : answer;
  }

  byte[] encode() {
    RecordWriter writer =
        new RecordWriter(1 + RecordWriter.sizeOf(revision) + (hasNumber() ? 8 : 0) + value.size())
            .writeByte(code.ordinal() << 1 | (existed ? 1 : 0))
            .writeNumber(revision);
    if (hasNumber()) {
      writer.writeFixedLong(number);
    }
    return writer.writeBytes(value).toArray();
  }

  CommandResult toProto() {
    Status status =
        switch (code) {
          case OK, ADDED, VALUE -> Status.STATUS_OK;
          case CONDITION_FAILED -> Status.STATUS_CONDITION_FAILED;
          case OUT_OF_BOUNDS -> Status.STATUS_OUT_OF_BOUNDS;
          case NOT_A_NUMBER -> Status.STATUS_NOT_A_NUMBER;
          case VALUE_TOO_LARGE -> Status.STATUS_VALUE_TOO_LARGE;
        };
    CommandResult.Builder result =
        CommandResult.newBuilder()
            .setStatus(status)
            .setRevision(revision)
            .setExisted(existed)
            .setNumber(number);
    if (code == Code.VALUE) {
      result.setValue(value);
    }
    return result.build();
  }
}
