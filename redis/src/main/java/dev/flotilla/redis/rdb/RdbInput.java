package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.syntax.Integers;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the primitives of the RDB format (integers, lengths and strings) from a file, a DUMP
 * payload, or a string nested in either. Every method may throw {@link RdbException}.
 */
public final class RdbInput {
  private static final int FILE_BUFFER_BYTES = 64 << 10;
  private static final int STRING_BUFFER_BYTES = 8 << 10;
  private static final int PIECE_BYTES = 4 << 20;

  /** A bound that exceeds any real string length, yet keeps sums of lengths from overflowing. */
  private static final long MAX_LENGTH = 1L << 48;

  interface Source {
    /**
     * Reads up to {@code wanted} bytes into the start of the array. Returns their number, which is
     * at least one, or -1 at the end of the input.
     */
    int read(byte[] into, int wanted) throws IOException;
  }

  private final Source source;
  private final long size;
  private final @Nullable RdbInput outer;
  private final byte[] buffer;
  private int next;
  private int end;
  private long bufferOffset;
  private long decompressionBudget = Long.MAX_VALUE;

  /** The whole input if it is in memory, of which a large string is a slice. */
  private @Nullable ByteString whole;

  private LongConsumer beforeLargeAllocation = _ -> {};
  private long checksum;
  private int checksummedUpTo;

  private RdbInput(Source source, long size, @Nullable RdbInput outer) {
    this.source = source;
    this.size = size;
    this.outer = outer;
    int maxBufferBytes = outer == null ? FILE_BUFFER_BYTES : STRING_BUFFER_BYTES;
    this.buffer = new byte[(int) Math.min(size, maxBufferBytes)];
  }

  static RdbInput of(InputStream file) {
    return new RdbInput((into, wanted) -> file.read(into, 0, wanted), Long.MAX_VALUE, null);
  }

  /** Returns an input that reads the bytes, with a limit on all strings' decompressed size. */
  static RdbInput of(ByteString bytes, long decompressionBudget) {
    RdbInput in = of(bytes, null);
    in.decompressionBudget = decompressionBudget;
    in.whole = bytes;
    return in;
  }

  private static RdbInput of(ByteString bytes, @Nullable RdbInput outer) {
    InputStream stream = bytes.newInput();
    return new RdbInput((into, wanted) -> stream.read(into, 0, wanted), bytes.size(), outer);
  }

  /** Returns the number of bytes read so far. */
  public long position() {
    return bufferOffset + next;
  }

  /** Returns the size of the string or payload, or {@code Long.MAX_VALUE} for a file. */
  long size() {
    return size;
  }

  public boolean isAtEnd() {
    return next == end && !fill();
  }

  /** Returns an exception that reports a problem at the current offset of the file or payload. */
  public RdbException formatError(String problem) {
    return outer != null
        ? outer.formatError(problem)
        : new RdbException(String.format(Locale.ROOT, "%s, at byte %,d", problem, position()));
  }

  public int u8() {
    requireMore();
    return buffer[next++] & 0xFF;
  }

  /** Returns the next byte without consuming it. */
  int peek() {
    requireMore();
    return buffer[next] & 0xFF;
  }

  long littleEndian(int bytes) {
    return Long.reverseBytes(bigEndian(bytes)) >>> (Long.SIZE - Byte.SIZE * bytes);
  }

  /** Reads a signed little-endian integer. */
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

  /** Reads an unsigned integer of up to 64 bits in RDB's length encoding. */
  long number() {
    int first = u8();
    return switch (first >> 6) {
      case 0 -> first;
      case 1 -> (first & 0x3F) << Byte.SIZE | u8();
      default -> {
        if (first != 0x80 && first != 0x81) {
          throw formatError("a length has an unknown form");
        }
        yield bigEndian(first == 0x80 ? Integer.BYTES : Long.BYTES);
      }
    };
  }

  /** Reads a count of bytes or elements, and checks that at least one byte remains for each. */
  long length() {
    return checkLength(number());
  }

  private long checkLength(long length) {
    if (length < 0 || length > Math.min(MAX_LENGTH, size - position())) {
      throw formatError("a length of " + Long.toUnsignedString(length) + " passes the end");
    }
    return length;
  }

  /**
   * Reads a string in any encoding: raw, integer or LZF. A string longer than {@code maxBytes} is
   * truncated to one byte more, so that the caller can detect it.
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
    RdbInput decompressed = openString();
    return decompressed.bytes(decompressed.size, maxBytes);
  }

  /** Opens the next string as a nested input, which must be read to its end before this one. */
  RdbInput openString() {
    int first = peek();
    if (first < 0xC0) {
      return new RdbInput(this::readInto, length(), this);
    }
    if (first < 0xC3) {
      return of(string(0), this);
    }
    if (u8() != 0xC3) {
      throw formatError("a string has an unknown form");
    }
    long compressed = length();
    long decompressed = number();
    if (decompressed <= 0 || decompressed > compressed * LzfSource.MAX_RATIO) {
      throw formatError("a compressed string cannot have the length that it says");
    }
    if (decompressed > decompressionBudget) {
      throw formatError("the compressed strings are too large");
    }
    decompressionBudget -= decompressed;
    return new RdbInput(new LzfSource(this, compressed, decompressed), decompressed, this);
  }

  /** Reads {@code count} raw bytes, and returns at most the first {@code maxBytes + 1} of them. */
  ByteString bytes(long count, int maxBytes) {
    int keptBytes = (int) Math.min(checkLength(count), maxBytes + 1L);
    if (keptBytes > PIECE_BYTES && whole != null) {
      int from = (int) position();
      skip(count);
      return whole.substring(from, from + keptBytes);
    }
    if (keptBytes > PIECE_BYTES) {
      outermost().beforeLargeAllocation.accept(keptBytes);
    }
    // Reading in pieces keeps a wrong length in a damaged file from filling the heap.
    ByteString kept = ByteString.EMPTY;
    while (kept.size() < keptBytes) {
      kept = kept.concat(piece(Math.min(PIECE_BYTES, keptBytes - kept.size())));
    }
    skip(count - keptBytes);
    return kept;
  }

  private ByteString piece(int length) {
    byte[] piece = new byte[length];
    for (int done = 0; done < length; ) {
      requireMore();
      int step = Math.min(length - done, end - next);
      System.arraycopy(buffer, next, piece, done, step);
      next += step;
      done += step;
    }
    return UnsafeByteOperations.unsafeWrap(piece);
  }

  private RdbInput outermost() {
    return outer == null ? this : outer.outermost();
  }

  /** Sets the check that gets the size of a large string before the string is decoded. */
  void beforeLargeAllocation(LongConsumer check) {
    beforeLargeAllocation = check;
  }

  void skip(long count) {
    for (long left = count; left > 0; ) {
      requireMore();
      int step = (int) Math.min(left, end - next);
      next += step;
      left -= step;
    }
  }

  /** Returns the CRC-64 of the bytes read since the previous call. */
  long takeChecksum() {
    long taken = Crc64.update(checksum, buffer, checksummedUpTo, next);
    checksum = 0;
    checksummedUpTo = next;
    return taken;
  }

  private int readInto(byte[] into, int wanted) {
    requireMore();
    int count = Math.min(wanted, end - next);
    System.arraycopy(buffer, next, into, 0, count);
    next += count;
    return count;
  }

  private void requireMore() {
    if (isAtEnd()) {
      throw formatError(outer == null ? "it is cut off" : "packed elements are cut off");
    }
  }

  private boolean fill() {
    if (outer == null) {
      checksum = Crc64.update(checksum, buffer, checksummedUpTo, end);
    }
    bufferOffset += end;
    checksummedUpTo = 0;
    next = 0;
    end = 0;
    int wanted = (int) Math.min(buffer.length, size - bufferOffset);
    try {
      end = wanted == 0 ? 0 : Math.max(0, source.read(buffer, wanted));
    } catch (EOFException e) {
      throw formatError("it is cut off");
    } catch (IOException e) {
      throw formatError("it cannot be read (" + e.getMessage() + ")");
    }
    return end > 0;
  }
}
