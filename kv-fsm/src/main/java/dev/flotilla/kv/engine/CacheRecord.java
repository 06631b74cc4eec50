package dev.flotilla.kv.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * One record in the ring buffer of a {@link WriteBackCache}: state (4 bytes), capacity for the
 * value (4), key length (4), value length or -1 for an absent key (4), position of the previous
 * record in its chain (8), key, value, unused capacity. In memory only.
 */
final class CacheRecord {
  static final int HEAD_BYTES = 24;
  static final int ALIGNMENT = 8;

  private static final int ROOM = 4;
  private static final int KEY_LENGTH = 8;
  private static final int VALUE_LENGTH = 12;
  private static final int PREVIOUS = 16;

  private static final int WRITTEN = 1;
  private static final int UNWRITTEN = 2;

  /** Marks the end of the used part: the next record is at the ring's beginning. */
  private static final int END = 3;

  private static final int ABSENT_LENGTH = -1;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private CacheRecord() {}

  /** Size in the ring of a record with this capacity for the value. */
  static int size(int keyLength, int room) {
    return (HEAD_BYTES + keyLength + room + ALIGNMENT - 1) & -ALIGNMENT;
  }

  private static int lengthOf(byte[] value) {
    return KvEngine.isAbsent(value) ? ABSENT_LENGTH : value.length;
  }

  static void write(
      byte[] ring,
      int offset,
      byte[] key,
      byte[] value,
      int room,
      boolean isUnwritten,
      long previous) {
    INT.set(ring, offset, isUnwritten ? UNWRITTEN : WRITTEN);
    INT.set(ring, offset + ROOM, size(key.length, room) - HEAD_BYTES - key.length);
    INT.set(ring, offset + KEY_LENGTH, key.length);
    INT.set(ring, offset + VALUE_LENGTH, lengthOf(value));
    LONG.set(ring, offset + PREVIOUS, previous);
    System.arraycopy(key, 0, ring, offset + HEAD_BYTES, key.length);
    System.arraycopy(value, 0, ring, offset + HEAD_BYTES + key.length, value.length);
  }

  /** Overwrites the value, which must fit, and marks the record as unwritten. */
  static void replace(byte[] ring, int offset, byte[] value) {
    INT.set(ring, offset, UNWRITTEN);
    INT.set(ring, offset + VALUE_LENGTH, lengthOf(value));
    System.arraycopy(value, 0, ring, valueOffset(ring, offset), value.length);
  }

  /** Marks that the next record is at the ring's beginning, unless the ring ends here. */
  static void writeEnd(byte[] ring, int offset) {
    if (offset < ring.length) {
      INT.set(ring, offset, END);
    }
  }

  static boolean isEnd(byte[] ring, int offset) {
    return (int) INT.get(ring, offset) == END;
  }

  static boolean isUnwritten(byte[] ring, int offset) {
    return (int) INT.get(ring, offset) == UNWRITTEN;
  }

  static int room(byte[] ring, int offset) {
    return (int) INT.get(ring, offset + ROOM);
  }

  static int size(byte[] ring, int offset) {
    return HEAD_BYTES + keyLength(ring, offset) + room(ring, offset);
  }

  static int keyLength(byte[] ring, int offset) {
    return (int) INT.get(ring, offset + KEY_LENGTH);
  }

  static long previous(byte[] ring, int offset) {
    return (long) LONG.get(ring, offset + PREVIOUS);
  }

  static boolean isOf(byte[] ring, int offset, byte[] key) {
    int from = offset + HEAD_BYTES;
    return keyLength(ring, offset) == key.length
        && Arrays.mismatch(ring, from, from + key.length, key, 0, key.length) < 0;
  }

  static byte[] key(byte[] ring, int offset) {
    int from = offset + HEAD_BYTES;
    return Arrays.copyOfRange(ring, from, from + keyLength(ring, offset));
  }

  static byte[] value(byte[] ring, int offset) {
    int length = (int) INT.get(ring, offset + VALUE_LENGTH);
    if (length == ABSENT_LENGTH) {
      return KvEngine.ABSENT;
    }
    int from = valueOffset(ring, offset);
    return Arrays.copyOfRange(ring, from, from + length);
  }

  /** In the order of unsigned bytes. */
  static int compareKeys(byte[] ring, int offset, int otherOffset) {
    int from = offset + HEAD_BYTES;
    int otherFrom = otherOffset + HEAD_BYTES;
    return Arrays.compareUnsigned(
        ring,
        from,
        from + keyLength(ring, offset),
        ring,
        otherFrom,
        otherFrom + keyLength(ring, otherOffset));
  }

  /** The key's first two bytes as a number. */
  static int prefix(byte[] key) {
    return prefix(key, 0, key.length);
  }

  static int prefix(byte[] ring, int offset) {
    return prefix(ring, offset + HEAD_BYTES, keyLength(ring, offset));
  }

  private static int prefix(byte[] bytes, int from, int length) {
    int first = length > 0 ? bytes[from] & 0xFF : 0;
    int second = length > 1 ? bytes[from + 1] & 0xFF : 0;
    return first << 8 | second;
  }

  private static int valueOffset(byte[] ring, int offset) {
    return offset + HEAD_BYTES + keyLength(ring, offset);
  }
}
