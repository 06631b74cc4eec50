package dev.flotilla.redis.rdb;

/** The checksum of files and payloads: Jones's polynomial, reflected, beginning with 0. */
final class Crc64 {
  private static final long POLYNOMIAL = 0x95AC9329AC4BC9B5L;
  private static final long[] TABLE = new long[256];

  static {
    for (int i = 0; i < TABLE.length; i++) {
      long crc = i;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc & 1) == 0 ? crc >>> 1 : (crc >>> 1) ^ POLYNOMIAL;
      }
      TABLE[i] = crc;
    }
  }

  private Crc64() {}

  static long update(long before, byte[] bytes, int from, int to) {
    long crc = before;
    for (int i = from; i < to; i++) {
      crc = TABLE[(int) (crc ^ bytes[i]) & 0xFF] ^ (crc >>> Byte.SIZE);
    }
    return crc;
  }
}
