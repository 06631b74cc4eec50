package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Integers;
import java.util.OptionalLong;

/**
 * Encodes elements as a listpack, the only encoding in which Redis loads a stream's entries. Each
 * element ends with a <i>backlen</i>: its size, stored for backward traversal.
 */
final class ListpackWriter {
  /** The size of the header (total bytes and element count) plus the terminator. */
  private static final int FRAME_BYTES = Integer.BYTES + Short.BYTES + 1;

  private final RdbOutput out = new RdbOutput();
  private long count;
  private final RdbDialect dialect;
  private boolean dependsOnDialect;

  ListpackWriter(RdbDialect dialect) {
    this.dialect = dialect;
  }

  ListpackWriter add(long number) {
    if (number >= 0 && number < 1 << 7) {
      out.u8((int) number);
      return endElement(1);
    }
    if (fits(number, 13)) {
      out.bigEndian(0xC000 | (number & 0x1FFF), 2);
      return endElement(2);
    }
    int bytes = fits(number, 16) ? 2 : fits(number, 24) ? 3 : fits(number, 32) ? 4 : Long.BYTES;
    out.u8(bytes == Long.BYTES ? 0xF4 : 0xEF + bytes).littleEndian(number, bytes);
    return endElement(1 + bytes);
  }

  private static boolean fits(long number, int bits) {
    return number << (Long.SIZE - bits) >> (Long.SIZE - bits) == number;
  }

  ListpackWriter add(ByteString text) {
    OptionalLong number = Integers.parse(text);
    if (number.isPresent()) {
      return add(number.getAsLong());
    }
    int size = text.size();
    if (size < 1 << 6) {
      out.u8(0x80 | size).bytes(text);
      return endElement(1 + size);
    }
    if (size < 1 << 12) {
      out.bigEndian(0xE000 | size, 2).bytes(text);
      return endElement(2 + size);
    }
    out.u8(0xF0).littleEndian(size, Integer.BYTES).bytes(text);
    return endElement(5 + size);
  }

  /** Returns whether an element has a size for which no encoding suits all servers. */
  boolean dependsOnDialect() {
    return dependsOnDialect;
  }

  private ListpackWriter endElement(int size) {
    int bytes = Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(size), 7);
    // Redis 7.0 expects one more byte for the largest size that fits into two or more.
    if (bytes > 1 && size == (1L << 7 * bytes) - 1) {
      dependsOnDialect = true;
      bytes += dialect == RdbDialect.REDIS_7 ? 1 : 0;
    }
    out.u8(size >> (7 * (bytes - 1)));
    for (int i = bytes - 2; i >= 0; i--) {
      out.u8((size >> (7 * i)) | 0x80);
    }
    count++;
    return this;
  }

  /** Writes the listpack as one RDB string. */
  void writeTo(RdbOutput target) {
    int size = out.buffered().size() + FRAME_BYTES;
    target
        .number(size)
        .littleEndian(size, Integer.BYTES)
        .littleEndian(Math.min(count, 0xFFFF), Short.BYTES)
        .bytes(out.buffered())
        .u8(0xFF);
  }
}
