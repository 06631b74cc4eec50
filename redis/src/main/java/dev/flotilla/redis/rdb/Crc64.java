package dev.flotilla.redis.rdb;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The CRC-64 checksum of RDB files and DUMP payloads: the Jones polynomial, reflected, with the
 * initial value 0.
 */
final class Crc64 {
  private static final long POLYNOMIAL = 0x95AC9329AC4BC9B5L;
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /**
   * The slicing-by-8 lookup tables. The 256 entries starting at {@code 256 * n} are for a byte that
   * is followed by n more bytes.
   */
  private static final long[] TABLE = new long[256 * Long.BYTES];

  static {
    for (int i = 0; i < TABLE.length; i++) {
      long crc = i < 256 ? i : TABLE[i - 256];
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc & 1) == 0 ? crc >>> 1 : (crc >>> 1) ^ POLYNOMIAL;
      }
      TABLE[i] = crc;
    }
  }

  private Crc64() {}

  static long update(long previousCrc, byte[] bytes, int from, int to) {
    long crc = previousCrc;
    int i = from;
    for (; i + Long.BYTES <= to; i += Long.BYTES) {
      long word = crc ^ (long) WORDS.get(bytes, i);
      crc = 0;
      for (int n = 0; n < Long.BYTES; n++) {
        crc ^= TABLE[256 * (7 - n) + ((int) (word >>> (Byte.SIZE * n)) & 0xFF)];
      }
    }
    for (; i < to; i++) {
      crc = TABLE[(int) (crc ^ bytes[i]) & 0xFF] ^ (crc >>> Byte.SIZE);
    }
    return crc;
  }
}
