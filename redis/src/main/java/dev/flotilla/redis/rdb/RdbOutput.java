package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.syntax.Integers;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes the primitives of the RDB format (integers, lengths and strings) to memory or to a stream.
 * Strings are never compressed.
 */
public final class RdbOutput {
  /** Without a sink, output is kept in chunks, which avoids copying a large payload as a whole. */
  private static final int CHUNK_BYTES = 1 << 20;

  private final @Nullable OutputStream sink;
  private final int bufferLimit;
  private byte[] buffer = new byte[64];
  private int used;
  private ByteString chunks = ByteString.EMPTY;

  /** Creates an output that keeps all bytes in memory. */
  RdbOutput() {
    this(null, CHUNK_BYTES);
  }

  /**
   * Creates an output whose {@code sink} receives the bytes whenever the buffer is full. If the
   * sink fails, the writing method throws {@link UncheckedIOException}.
   */
  RdbOutput(@Nullable OutputStream sink, int bufferLimit) {
    this.sink = sink;
    this.bufferLimit = bufferLimit;
  }

  public RdbOutput u8(int value) {
    ensureCapacity(1);
    buffer[used++] = (byte) value;
    return this;
  }

  RdbOutput littleEndian(long value, int bytes) {
    for (int i = 0; i < bytes; i++) {
      u8((int) (value >>> (Byte.SIZE * i)));
    }
    return this;
  }

  RdbOutput bigEndian(long value, int bytes) {
    for (int i = bytes - 1; i >= 0; i--) {
      u8((int) (value >>> (Byte.SIZE * i)));
    }
    return this;
  }

  /** Writes an unsigned integer in RDB's length encoding. */
  RdbOutput number(long value) {
    if (value >>> 6 == 0) {
      return u8((int) value);
    }
    if (value >>> 14 == 0) {
      return bigEndian(0x4000 | value, 2);
    }
    return value >>> Integer.SIZE == 0
        ? u8(0x80).bigEndian(value, Integer.BYTES)
        : u8(0x81).bigEndian(value, Long.BYTES);
  }

  public RdbOutput string(ByteString text) {
    long number = Integers.parse(text).orElse(Long.MAX_VALUE);
    if (number != (int) number) {
      return number(text.size()).bytes(text);
    }
    int encoding = number == (byte) number ? 0 : number == (short) number ? 1 : 2;
    return u8(0xC0 | encoding).littleEndian(number, 1 << encoding);
  }

  RdbOutput bytes(ByteString bytes) {
    if (sink == null && bytes.size() >= CHUNK_BYTES) {
      flush();
      chunks = chunks.concat(bytes);
      return this;
    }
    if (bytes.size() > 2 * CHUNK_BYTES) {
      // The buffer must not grow to the size of a large value.
      return bytes(bytes.substring(0, bytes.size() / 2)).bytes(bytes.substring(bytes.size() / 2));
    }
    ensureCapacity(bytes.size());
    bytes.copyTo(buffer, used);
    used += bytes.size();
    return this;
  }

  /** Returns the bytes that have not been flushed to a sink, valid until the next write. */
  ByteString buffered() {
    return chunks.concat(UnsafeByteOperations.unsafeWrap(buffer, 0, used));
  }

  /** Returns the CRC-64 of the buffered bytes. */
  long checksum() {
    long sum = 0;
    for (int at = 0; at < chunks.size(); at += CHUNK_BYTES) {
      byte[] chunk = chunks.substring(at, Math.min(chunks.size(), at + CHUNK_BYTES)).toByteArray();
      sum = Crc64.update(sum, chunk, 0, chunk.length);
    }
    return Crc64.update(sum, buffer, 0, used);
  }

  /** Flushes the buffer to the sink, or to a new chunk if there is no sink. */
  void flush() {
    try {
      if (sink == null) {
        chunks = chunks.concat(ByteString.copyFrom(buffer, 0, used));
      } else {
        sink.write(buffer, 0, used);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    used = 0;
  }

  private void ensureCapacity(int bytes) {
    if (bytes > buffer.length - used && used >= bufferLimit / 2) {
      flush();
    }
    if (bytes > buffer.length - used) {
      buffer = Arrays.copyOf(buffer, Math.max(used + bytes, 2 * buffer.length));
    }
  }
}
