package dev.flotilla.common.slot;

import com.google.protobuf.ByteString;

/**
 * Maps keys to slots. The slot is the CRC16/XMODEM of the key modulo 16384, as in the Redis Cluster
 * specification, so that existing cluster clients compute the same slots. If the key has a
 * non-empty hash tag in braces, only the tag is hashed, so keys with the same tag share a slot.
 */
public final class Slots {
  public static final int COUNT = 16_384;

  private static final int POLYNOMIAL = 0x1021;
  private static final short[] TABLE = table();

  private Slots() {}

  /** Returns the slot of a key, from 0 to 16383. */
  public static int of(byte[] key) {
    return of(key, key.length);
  }

  /** Returns the slot of a key. Copying the key is cheaper than reading its bytes one by one. */
  public static int of(ByteString key) {
    return of(key.toByteArray());
  }

  /** Returns the slot of the key that occupies the first {@code size} bytes of the array. */
  public static int of(byte[] key, int size) {
    int open = indexOf(key, '{', 0, size);
    if (open >= 0) {
      int close = indexOf(key, '}', open + 1, size);
      if (close > open + 1) {
        return crc16(key, open + 1, close) % COUNT;
      }
    }
    return crc16(key, 0, size) % COUNT;
  }

  private static int indexOf(byte[] key, char wanted, int from, int to) {
    for (int i = from; i < to; i++) {
      if (key[i] == wanted) {
        return i;
      }
    }
    return -1;
  }

  private static int crc16(byte[] bytes, int from, int to) {
    int crc = 0;
    for (int i = from; i < to; i++) {
      crc = ((crc << 8) & 0xFFFF) ^ (TABLE[((crc >>> 8) ^ bytes[i]) & 0xFF] & 0xFFFF);
    }
    return crc;
  }

  private static short[] table() {
    short[] table = new short[256];
    for (int i = 0; i < table.length; i++) {
      int crc = i << 8;
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc & 0x8000) == 0 ? crc << 1 : (crc << 1) ^ POLYNOMIAL;
      }
      table[i] = (short) crc;
    }
    return table;
  }
}
