package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Integers;
import org.jspecify.annotations.Nullable;

/**
 * A streaming reader for the compact encodings in which Redis packs a small collection into one RDB
 * string: listpack, ziplist, intset and zipmap.
 */
abstract class PackedElements {
  private static final int END = 0xFF;
  private static final int UNKNOWN_COUNT = 0xFFFF;

  final RdbInput in;

  /** The element count from the header, or -1 if the header does not specify one. */
  long declaredCount = -1;

  /** The value of the current element, if it is encoded as an integer. */
  long number;

  private long count;

  private PackedElements(RdbInput outer) {
    this.in = outer.openString();
  }

  static PackedElements listpack(RdbInput in) {
    return new Listpack(in);
  }

  static PackedElements ziplist(RdbInput in) {
    return new Ziplist(in);
  }

  static PackedElements intset(RdbInput in) {
    return new Intset(in);
  }

  static PackedElements zipmap(RdbInput in) {
    return new Zipmap(in);
  }

  /** Reads an element. Returns null for an integer, whose value is stored in {@link #number}. */
  abstract @Nullable ByteString read(int maxBytes);

  boolean isAtEnd() {
    return in.peek() == END;
  }

  /**
   * Returns whether another element follows. After the last element, this method validates the
   * terminator and the count, and must not be called again.
   */
  final boolean hasNext() {
    if (!isAtEnd()) {
      return true;
    }
    in.skip(in.isAtEnd() ? 0 : 1);
    if (!in.isAtEnd() || (declaredCount >= 0 && declaredCount != count)) {
      throw in.formatError("packed elements are not as many as their header says");
    }
    return false;
  }

  /**
   * Returns the next element, truncated to {@code maxBytes + 1} bytes so that the caller can detect
   * an oversized one.
   */
  final ByteString next(int maxBytes) {
    ByteString text = advance(maxBytes);
    return text == null ? Integers.format(number) : text;
  }

  final long nextNumber() {
    ByteString text = advance(Byte.MAX_VALUE);
    return text == null
        ? number
        : Integers.parse(text)
            .orElseThrow(() -> in.formatError("text stands in place of a number"));
  }

  private @Nullable ByteString advance(int maxBytes) {
    if (isAtEnd()) {
      throw in.formatError("a packed element is missing");
    }
    count++;
    return read(maxBytes);
  }

  final void readSize() {
    if (in.littleEndian(Integer.BYTES) != in.size()) {
      throw in.formatError("packed elements have another size than their header says");
    }
  }

  final void readCount() {
    long declared = in.littleEndian(Short.BYTES);
    declaredCount = declared == UNKNOWN_COUNT ? -1 : declared;
  }

  final RdbException unknownEncoding() {
    return in.formatError("a packed element has an unknown form");
  }

  /** The encoding since Redis 7.0, and of all streams. Each element ends with its backlen. */
  private static final class Listpack extends PackedElements {
    Listpack(RdbInput outer) {
      super(outer);
      readSize();
      readCount();
    }

    @Override
    @Nullable ByteString read(int maxBytes) {
      long start = in.position();
      int first = in.u8();
      ByteString text = null;
      if (first < 0x80) {
        number = first;
      } else if (first < 0xC0) {
        text = in.bytes(first & 0x3F, maxBytes);
      } else if (first < 0xE0) {
        // A signed 13-bit integer.
        number = ((long) first << Byte.SIZE | in.u8()) << (Long.SIZE - 13) >> (Long.SIZE - 13);
      } else if (first < 0xF0) {
        text = in.bytes((first & 0x0F) << Byte.SIZE | in.u8(), maxBytes);
      } else if (first == 0xF0) {
        text = in.bytes(in.littleEndian(Integer.BYTES), maxBytes);
      } else if (first <= 0xF4) {
        number = in.signed(first == 0xF4 ? Long.BYTES : first - 0xEF);
      } else {
        throw unknownEncoding();
      }
      checkBacklen(in.position() - start);
      return text;
    }

    /**
     * Validates an element's backlen, which has seven bits per byte. Older servers write a leading
     * zero byte for certain sizes.
     */
    private void checkBacklen(long size) {
      long declared = in.u8();
      for (int more = 0; more < Integer.BYTES && declared < size; more++) {
        declared = declared << 7 | (in.u8() & 0x7F);
      }
      if (declared != size) {
        throw in.formatError("a packed element has another size than it says");
      }
    }
  }

  /** The encoding used before Redis 7.0. Each element begins with the size of the previous one. */
  private static final class Ziplist extends PackedElements {
    private static final int BIG_PREVLEN = 0xFE;

    private long previousSize;

    Ziplist(RdbInput outer) {
      super(outer);
      readSize();
      in.skip(Integer.BYTES);
      readCount();
    }

    @Override
    @Nullable ByteString read(int maxBytes) {
      long start = in.position();
      int declared = in.u8();
      if ((declared == BIG_PREVLEN ? in.littleEndian(Integer.BYTES) : declared) != previousSize) {
        throw in.formatError("a packed element has another size than the next one says");
      }
      ByteString text = null;
      if (in.peek() <= 0x80) {
        text = in.bytes(in.number(), maxBytes);
      } else {
        number = readNumber(in.u8());
      }
      previousSize = in.position() - start;
      return text;
    }

    private long readNumber(int encoding) {
      return switch (encoding) {
        case 0xFE -> in.signed(1);
        case 0xC0 -> in.signed(2);
        case 0xF0 -> in.signed(3);
        case 0xD0 -> in.signed(4);
        case 0xE0 -> in.signed(8);
        default -> {
          if (encoding < 0xF1 || encoding == END) {
            throw unknownEncoding();
          }
          yield encoding - 0xF1;
        }
      };
    }
  }

  /** A set of fixed-width integers in ascending order. */
  private static final class Intset extends PackedElements {
    private final int width;
    private boolean hasPrevious;

    Intset(RdbInput outer) {
      super(outer);
      width = (int) in.littleEndian(Integer.BYTES);
      declaredCount = in.littleEndian(Integer.BYTES);
      if (width != Short.BYTES && width != Integer.BYTES && width != Long.BYTES) {
        throw unknownEncoding();
      }
    }

    @Override
    boolean isAtEnd() {
      return in.isAtEnd();
    }

    @Override
    @Nullable ByteString read(int maxBytes) {
      long previous = number;
      number = in.signed(width);
      if (hasPrevious && number <= previous) {
        throw in.formatError("the numbers of a set do not ascend");
      }
      hasPrevious = true;
      return null;
    }
  }

  /**
   * The hash encoding used before Redis 2.6, which all later releases still load. A value may be
   * followed by unused bytes.
   */
  private static final class Zipmap extends PackedElements {
    private static final int BIGLEN = 0xFE;

    private boolean isValue;

    Zipmap(RdbInput outer) {
      super(outer);
      int fields = in.u8();
      declaredCount = fields < BIGLEN ? 2L * fields : -1;
    }

    @Override
    ByteString read(int maxBytes) {
      int first = in.u8();
      long size = first == BIGLEN ? in.littleEndian(Integer.BYTES) : first;
      int unused = isValue ? in.u8() : 0;
      isValue = !isValue;
      ByteString text = in.bytes(size, maxBytes);
      in.skip(unused);
      return text;
    }
  }
}
