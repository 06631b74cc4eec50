package dev.flotilla.kv.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Reads and writes a record in the circular buffer of a {@link WriteBackCache}. The in-memory
 * layout is: state (4 bytes), capacity for the value (4), key length (4), value length or -1 for an
 * absent key (4), position of the previous record in the linked list for the key's prefix (8), key,
 * value, unused capacity. A record is dirty if it must be written back to the storage engine.
 */
final class CacheRecord {
  static final int HEADER_BYTES = 24;
  static final int ALIGNMENT = 8;

  private static final int CAPACITY_OFFSET = 4;
  private static final int KEY_LENGTH_OFFSET = 8;
  private static final int VALUE_LENGTH_OFFSET = 12;
  private static final int PREVIOUS_OFFSET = 16;

  private static final int CLEAN = 1;
  private static final int DIRTY = 2;

  /** Marks the end of the used part: the next record is at the buffer's beginning. */
  private static final int WRAP_MARKER = 3;

  private static final int ABSENT_LENGTH = -1;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private CacheRecord() {}

  /** Returns the size in the buffer of a record with the given key length and value capacity. */
  static int size(int keyLength, int capacity) {
    return (HEADER_BYTES + keyLength + capacity + ALIGNMENT - 1) & -ALIGNMENT;
  }

  private static int lengthOf(byte[] value) {
    return KvEngine.isAbsent(value) ? ABSENT_LENGTH : value.length;
  }

  static void write(
      byte[] buffer,
      int offset,
      byte[] key,
      byte[] value,
      int capacity,
      boolean isDirty,
      long previous) {
    INT.set(buffer, offset, isDirty ? DIRTY : CLEAN);
    INT.set(
        buffer, offset + CAPACITY_OFFSET, size(key.length, capacity) - HEADER_BYTES - key.length);
    INT.set(buffer, offset + KEY_LENGTH_OFFSET, key.length);
    INT.set(buffer, offset + VALUE_LENGTH_OFFSET, lengthOf(value));
    LONG.set(buffer, offset + PREVIOUS_OFFSET, previous);
    System.arraycopy(key, 0, buffer, offset + HEADER_BYTES, key.length);
    System.arraycopy(value, 0, buffer, offset + HEADER_BYTES + key.length, value.length);
  }

  /** Overwrites the value, which must fit, and marks the record as dirty. */
  static void replace(byte[] buffer, int offset, byte[] value) {
    INT.set(buffer, offset, DIRTY);
    INT.set(buffer, offset + VALUE_LENGTH_OFFSET, lengthOf(value));
    System.arraycopy(value, 0, buffer, valueOffset(buffer, offset), value.length);
  }

  /** Marks that the next record is at the buffer's beginning. */
  static void writeWrapMarker(byte[] buffer, int offset) {
    INT.set(buffer, offset, WRAP_MARKER);
  }

  static boolean isWrapMarker(byte[] buffer, int offset) {
    return (int) INT.get(buffer, offset) == WRAP_MARKER;
  }

  static boolean isDirty(byte[] buffer, int offset) {
    return (int) INT.get(buffer, offset) == DIRTY;
  }

  static int capacity(byte[] buffer, int offset) {
    return (int) INT.get(buffer, offset + CAPACITY_OFFSET);
  }

  static int size(byte[] buffer, int offset) {
    return HEADER_BYTES + keyLength(buffer, offset) + capacity(buffer, offset);
  }

  static int keyLength(byte[] buffer, int offset) {
    return (int) INT.get(buffer, offset + KEY_LENGTH_OFFSET);
  }

  static long previous(byte[] buffer, int offset) {
    return (long) LONG.get(buffer, offset + PREVIOUS_OFFSET);
  }

  static boolean hasKey(byte[] buffer, int offset, byte[] key) {
    int from = offset + HEADER_BYTES;
    return keyLength(buffer, offset) == key.length
        && Arrays.mismatch(buffer, from, from + key.length, key, 0, key.length) < 0;
  }

  static byte[] key(byte[] buffer, int offset) {
    int from = offset + HEADER_BYTES;
    return Arrays.copyOfRange(buffer, from, from + keyLength(buffer, offset));
  }

  static byte[] value(byte[] buffer, int offset) {
    int length = (int) INT.get(buffer, offset + VALUE_LENGTH_OFFSET);
    if (length == ABSENT_LENGTH) {
      return KvEngine.ABSENT;
    }
    int from = valueOffset(buffer, offset);
    return Arrays.copyOfRange(buffer, from, from + length);
  }

  /** Compares a record's key with another as unsigned bytes. */
  static int compareKey(byte[] buffer, int offset, byte[] key) {
    int from = offset + HEADER_BYTES;
    return Arrays.compareUnsigned(
        buffer, from, from + keyLength(buffer, offset), key, 0, key.length);
  }

  /** Compares the keys of two records as unsigned bytes. */
  static int compareKeys(byte[] buffer, int offset, int otherOffset) {
    int from = offset + HEADER_BYTES;
    int otherFrom = otherOffset + HEADER_BYTES;
    return Arrays.compareUnsigned(
        buffer,
        from,
        from + keyLength(buffer, offset),
        buffer,
        otherFrom,
        otherFrom + keyLength(buffer, otherOffset));
  }

  /** Returns the key's first two bytes as an unsigned number. */
  static int prefix(byte[] key) {
    return prefix(key, 0, key.length);
  }

  static int prefix(byte[] buffer, int offset) {
    return prefix(buffer, offset + HEADER_BYTES, keyLength(buffer, offset));
  }

  private static int prefix(byte[] bytes, int from, int length) {
    int first = length > 0 ? bytes[from] & 0xFF : 0;
    int second = length > 1 ? bytes[from + 1] & 0xFF : 0;
    return first << 8 | second;
  }

  private static int valueOffset(byte[] buffer, int offset) {
    return offset + HEADER_BYTES + keyLength(buffer, offset);
  }
}
