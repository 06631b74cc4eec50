package dev.flotilla.redis.tree;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** The encoding primitives of pages: big-endian integers, varints and length-prefixed fields. */
final class PageBytes {
  /** The format version with which each encoded page and each collection's root begins. */
  static final byte FORMAT = 1;

  /**
   * The first byte of an overflow page, and of a root whose trees may refer to some. The number 2
   * begins the header of a hash with expiring fields.
   */
  static final byte OVERFLOW_FORMAT = 3;

  static final byte[] EMPTY = new byte[0];

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private PageBytes() {}

  static long longAt(byte[] bytes, int offset) {
    return (long) LONGS.get(bytes, offset);
  }

  static long getFixed(byte[] bytes, int offset, int width) {
    long value = 0;
    for (int i = 0; i < width; i++) {
      value = value << 8 | (bytes[offset + i] & 0xff);
    }
    return value;
  }

  static void putFixed(byte[] bytes, int offset, int width, long value) {
    for (int i = 0; i < width; i++) {
      bytes[offset + i] = (byte) (value >>> 8 * (width - 1 - i));
    }
  }

  static byte[] ofFixed(int width, long value) {
    byte[] bytes = new byte[width];
    putFixed(bytes, 0, width, value);
    return bytes;
  }

  static int varintBytes(int value) {
    return (38 - Integer.numberOfLeadingZeros(value | 1)) / 7;
  }

  /** Writes a varint, and returns the offset after it. */
  static int putVarint(byte[] bytes, int offset, int value) {
    int at = offset;
    int rest = value;
    for (; rest >= 0x80; rest >>>= 7) {
      bytes[at++] = (byte) (rest | 0x80);
    }
    bytes[at] = (byte) rest;
    return at + 1;
  }

  /** Returns the offset of the content of the length-prefixed field at {@code offset}. */
  static int contentStart(byte[] bytes, int offset) {
    int at = offset;
    while (bytes[at] < 0) {
      at++;
    }
    return at + 1;
  }

  /** Returns the end of the field at {@code offset}, or -1 if it is beyond {@code limit}. */
  static int fieldEnd(byte[] bytes, int offset, int limit) {
    if (offset >= 0 && offset < limit && bytes[offset] >= 0) {
      int end = offset + 1 + bytes[offset];
      return end <= limit ? end : -1;
    }
    return longFieldEnd(bytes, offset, limit);
  }

  private static int longFieldEnd(byte[] bytes, int offset, int limit) {
    int length = 0;
    for (int at = offset, shift = 0; at >= 0 && at < limit && shift < 28; shift += 7) {
      byte next = bytes[at++];
      length |= (next & 0x7f) << shift;
      if (next >= 0) {
        return length <= limit - at ? at + length : -1;
      }
    }
    return -1;
  }
}
