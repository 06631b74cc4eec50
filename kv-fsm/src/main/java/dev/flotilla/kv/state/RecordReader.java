package dev.flotilla.kv.state;

import java.util.Arrays;

/**
 * Decodes a stored record that {@link RecordWriter} has encoded. A parse error indicates corruption
 * that the storage checksums did not detect, and the resulting exception stops the replica.
 */
public final class RecordReader {
  private final byte[] bytes;
  private int position;

  /** Creates a reader for a fragment of a record, which has no version byte. */
  public RecordReader(byte[] bytes) {
    this.bytes = bytes;
  }

  public RecordReader(byte[] bytes, int expectedVersion) {
    this(bytes);
    int version = readByte();
    if (version != expectedVersion) {
      throw new IllegalStateException(
          "a stored record has format " + version + ", this version reads " + expectedVersion);
    }
  }

  public int readByte() {
    if (position >= bytes.length) {
      throw new IllegalStateException("a stored record is cut short");
    }
    return bytes[position++] & 0xFF;
  }

  /** Reads a non-negative varint. */
  public long readNumber() {
    long value = 0;
    for (int shift = 0; shift < 63; shift += 7) {
      int nextByte = readByte();
      value |= (long) (nextByte & 0x7F) << shift;
      if (nextByte < 0x80) {
        return value;
      }
    }
    throw new IllegalStateException("a stored record holds a number of more than 63 bits");
  }

  public int readInt() {
    return Math.toIntExact(readNumber());
  }

  public long readFixedLong() {
    long value = 0;
    for (int i = 0; i < 8; i++) {
      value = value << 8 | readByte();
    }
    return value;
  }

  /** Reads length-prefixed bytes. */
  public byte[] readBytes() {
    int count = readInt();
    if (count > bytes.length - position) {
      throw new IllegalStateException("a stored record is cut short");
    }
    position += count;
    return Arrays.copyOfRange(bytes, position - count, position);
  }

  public byte[] readRest() {
    byte[] rest = Arrays.copyOfRange(bytes, position, bytes.length);
    position = bytes.length;
    return rest;
  }

  public int position() {
    return position;
  }

  public boolean atEnd() {
    return position == bytes.length;
  }
}
