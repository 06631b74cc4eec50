package dev.flotilla.kv.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import java.util.Arrays;

/**
 * Encodes a record: bytes and non-negative varints. Protobuf's streams use the same varints, but
 * would cost one more object for each record.
 */
public final class RecordWriter {
  private byte[] bytes;
  private int length;

  public RecordWriter(int expectedBytes) {
    bytes = new byte[expectedBytes];
  }

  public RecordWriter writeByte(int value) {
    reserve(1);
    bytes[length++] = (byte) value;
    return this;
  }

  public RecordWriter writeNumber(long value) {
    if (value < 0) {
      throw new IllegalArgumentException("negative number " + value);
    }
    reserve(sizeOf(value));
    long rest = value;
    while (rest > 0x7F) {
      bytes[length++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[length++] = (byte) rest;
    return this;
  }

  public RecordWriter writeFixedLong(long value) {
    reserve(8);
    RecordKeys.putLong(bytes, length, value);
    length += 8;
    return this;
  }

  public RecordWriter writeBytes(ByteString value) {
    reserve(value.size());
    value.copyTo(bytes, length);
    length += value.size();
    return this;
  }

  public RecordWriter writeBytes(byte[] value) {
    reserve(value.length);
    System.arraycopy(value, 0, bytes, length, value.length);
    length += value.length;
    return this;
  }

  public byte[] toArray() {
    return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
  }

  public static int sizeOf(long value) {
    return CodedOutputStream.computeUInt64SizeNoTag(value);
  }

  private void reserve(int more) {
    if (bytes.length - length < more) {
      bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + more));
    }
  }
}
