package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.syntax.Integers;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the numbers and strings of a file, of a payload, or of one string within them. Every method
 * may throw {@link RdbException}.
 */
public final class RdbInput {
  private static final int FILE_BUFFER_BYTES = 64 << 10;
  private static final int STRING_BUFFER_BYTES = 8 << 10;

  /** No string is that long, and sums of such lengths do not overflow. */
  private static final long MAX_LENGTH = 1L << 48;

  /** Where the bytes come from. */
  interface Source {
    /** Returns how many it has put at the start of the array: at least one, or -1 at the end. */
    int read(byte[] into, int wanted) throws IOException;
  }

  private final Source source;
  private final long size;
  private final @Nullable RdbInput outer;
  private final byte[] buffer;
  private int next;
  private int end;
  private long beforeBuffer;
  private long expandableBytes = Long.MAX_VALUE;
  private long checksum;
  private int summed;

  private RdbInput(Source source, long size, @Nullable RdbInput outer) {
    this.source = source;
    this.size = size;
    this.outer = outer;
    int most = outer == null ? FILE_BUFFER_BYTES : STRING_BUFFER_BYTES;
    this.buffer = new byte[(int) Math.min(size, most)];
  }

  static RdbInput of(InputStream file) {
    return new RdbInput((into, wanted) -> file.read(into, 0, wanted), Long.MAX_VALUE, null);
  }

  /**
   * @param expandableBytes what its compressed strings may become together
   */
  static RdbInput of(ByteString bytes, long expandableBytes) {
    RdbInput in = of(bytes, null);
    in.expandableBytes = expandableBytes;
    return in;
  }

  private static RdbInput of(ByteString bytes, @Nullable RdbInput outer) {
    InputStream stream = bytes.newInput();
    return new RdbInput((into, wanted) -> stream.read(into, 0, wanted), bytes.size(), outer);
  }

  /** How many bytes have been read. */
  public long position() {
    return beforeBuffer + next;
  }

  /** Of a string or a payload. */
  long size() {
    return size;
  }

  public boolean isAtEnd() {
    return next == end && !fill();
  }

  /** An error at the present place of the file or payload. */
  public RdbException damaged(String problem) {
    return outer != null
        ? outer.damaged(problem)
        : new RdbException(String.format(Locale.ROOT, "%s, at byte %,d", problem, position()));
  }

  public int u8() {
    requireMore();
    return buffer[next++] & 0xFF;
  }

  /** The next byte, which stays unread. */
  int peek() {
    requireMore();
    return buffer[next] & 0xFF;
  }

  long littleEndian(int bytes) {
    return Long.reverseBytes(bigEndian(bytes)) >>> (Long.SIZE - Byte.SIZE * bytes);
  }

  /** Little-endian too. */
  long signed(int bytes) {
    return Long.reverseBytes(bigEndian(bytes)) >> (Long.SIZE - Byte.SIZE * bytes);
  }

  long bigEndian(int bytes) {
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      value = value << Byte.SIZE | u8();
    }
    return value;
  }

  /** An unsigned number of up to 64 bits, in the form of a length. */
  long number() {
    int first = u8();
    return switch (first >> 6) {
      case 0 -> first;
      case 1 -> (first & 0x3F) << Byte.SIZE | u8();
      default -> {
        if (first != 0x80 && first != 0x81) {
          throw damaged("a length has an unknown form");
        }
        yield bigEndian(first == 0x80 ? Integer.BYTES : Long.BYTES);
      }
    };
  }

  /** The number of the bytes or elements that follow, each of which takes at least a byte. */
  long length() {
    return available(number());
  }

  private long available(long length) {
    if (length < 0 || length > Math.min(MAX_LENGTH, size - position())) {
      throw damaged("a length of " + Long.toUnsignedString(length) + " passes the end");
    }
    return length;
  }

  /**
   * A string in any of its forms.
   *
   * @param maxBytes a longer one is cut after one more byte, so it is still too long
   */
  public ByteString string(int maxBytes) {
    int first = peek();
    if (first < 0xC0) {
      return bytes(length(), maxBytes);
    }
    if (first < 0xC3) {
      next++;
      return Integers.format(signed(1 << (first & 3)));
    }
    RdbInput expanded = open();
    return expanded.bytes(expanded.size, maxBytes);
  }

  /** A string as a stream, which must be read to its end before this one goes on. */
  RdbInput open() {
    int first = peek();
    if (first < 0xC0) {
      return new RdbInput(this::take, length(), this);
    }
    if (first < 0xC3) {
      return of(string(0), this);
    }
    if (u8() != 0xC3) {
      throw damaged("a string has an unknown form");
    }
    long compressed = length();
    long expanded = number();
    if (expanded <= 0 || expanded > compressed * LzfSource.MAX_RATIO) {
      throw damaged("a compressed string cannot have the length that it says");
    }
    if (expanded > expandableBytes) {
      throw damaged("the compressed strings are too large");
    }
    expandableBytes -= expanded;
    return new RdbInput(new LzfSource(this, compressed, expanded), expanded, this);
  }

  /** So many bytes, which are cut like a {@link #string}. */
  ByteString bytes(long count, int maxBytes) {
    byte[] kept = new byte[(int) Math.min(available(count), maxBytes + 1L)];
    for (int done = 0; done < kept.length; ) {
      requireMore();
      int step = Math.min(kept.length - done, end - next);
      System.arraycopy(buffer, next, kept, done, step);
      next += step;
      done += step;
    }
    skip(count - kept.length);
    return UnsafeByteOperations.unsafeWrap(kept);
  }

  void skip(long count) {
    for (long left = count; left > 0; ) {
      requireMore();
      int step = (int) Math.min(left, end - next);
      next += step;
      left -= step;
    }
  }

  /** Of the bytes that were read since the last call. */
  long takeChecksum() {
    long taken = Crc64.update(checksum, buffer, summed, next);
    checksum = 0;
    summed = next;
    return taken;
  }

  private int take(byte[] into, int wanted) {
    requireMore();
    int count = Math.min(wanted, end - next);
    System.arraycopy(buffer, next, into, 0, count);
    next += count;
    return count;
  }

  private void requireMore() {
    if (isAtEnd()) {
      throw damaged(outer == null ? "it is cut off" : "packed elements are cut off");
    }
  }

  private boolean fill() {
    if (outer == null) {
      checksum = Crc64.update(checksum, buffer, summed, end);
    }
    beforeBuffer += end;
    summed = 0;
    next = 0;
    end = 0;
    int wanted = (int) Math.min(buffer.length, size - beforeBuffer);
    try {
      end = wanted == 0 ? 0 : Math.max(0, source.read(buffer, wanted));
    } catch (EOFException e) {
      throw damaged("it is cut off");
    } catch (IOException e) {
      throw damaged("it cannot be read (" + e.getMessage() + ")");
    }
    return end > 0;
  }
}
