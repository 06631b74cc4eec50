package dev.flotilla.kv.state;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Storage keys that every state machine has. The first two bytes of a key are its area; the two
 * highest areas are reserved.
 *
 * <pre>
 * 0xFFFE  millis(8) key of a record      expiry index   empty
 * 0xFFFF  0x00                           header         index term clock digest(8) keys keyBytes [extension]
 * 0xFFFF  0x01 and up                    the state machine's own
 * </pre>
 */
public final class RecordKeys {
  /** Area of the expiry index. */
  public static final int EXPIRY = 0xFFFE;

  /** Area of records that describe the whole group. */
  public static final int GROUP_METADATA = 0xFFFF;

  /**
   * The key of the header: the applied log position, the replicated clock, the state digest, the
   * number and size of the user's entries, and optional derived data (the extension).
   */
  static final byte[] HEADER = group(0x00);

  private static final int EXPIRY_PREFIX_BYTES = 10;

  private RecordKeys() {}

  /** Returns the key of a record that describes the whole group. Type 0 is the header. */
  public static byte[] group(int type) {
    byte[] key = allocateWithPrefix(GROUP_METADATA, 1);
    key[2] = (byte) type;
    return key;
  }

  /** Returns the key of an entry in the expiry index. */
  public static byte[] expiry(long atMillis, byte[] recordKey) {
    byte[] key = allocateWithPrefix(EXPIRY, Long.BYTES + recordKey.length);
    putLong(key, 2, atMillis);
    System.arraycopy(recordKey, 0, key, EXPIRY_PREFIX_BYTES, recordKey.length);
    return key;
  }

  public static long expiryMillis(byte[] indexKey) {
    return getLong(indexKey, 2);
  }

  public static byte[] expiringRecord(byte[] indexKey) {
    return Arrays.copyOfRange(indexKey, EXPIRY_PREFIX_BYTES, indexKey.length);
  }

  /** Returns the least key that is greater than the given one. */
  public static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  public static int area(byte[] key) {
    return (key[0] & 0xFF) << 8 | (key[1] & 0xFF);
  }

  /** Returns the exclusive upper bound of an area's keys, or null for the last area. */
  public static byte @Nullable [] endOfPrefix(int area) {
    return area == GROUP_METADATA ? null : allocateWithPrefix(area + 1, 0);
  }

  /** Allocates a key that begins with the area, followed by {@code suffixBytes} zero bytes. */
  public static byte[] allocateWithPrefix(int area, int suffixBytes) {
    byte[] key = new byte[2 + suffixBytes];
    key[0] = (byte) (area >>> 8);
    key[1] = (byte) area;
    return key;
  }

  public static void putLong(byte[] into, int at, long value) {
    for (int i = 0; i < 8; i++) {
      into[at + i] = (byte) (value >>> (56 - 8 * i));
    }
  }

  public static long getLong(byte[] from, int at) {
    long value = 0;
    for (int i = 0; i < 8; i++) {
      value = value << 8 | (from[at + i] & 0xFF);
    }
    return value;
  }
}
