package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A circular buffer of values, in which the newest overwrite the oldest. Kept as objects, they
 * would live just long enough to be promoted, and so cause a full garbage collection every few
 * seconds. Each value follows its length, and its id is the position of that among all bytes ever
 * added. Thread-safe.
 */
final class ValueRing {
  /** The buffer grows in chunks, so that it costs nothing until it is used. */
  private static final int CHUNK_BYTES = 256 << 10;

  private final IntFunction<ByteBuffer> allocator;
  private final long capacity;
  private final List<ByteBuffer> chunks = new ArrayList<>();

  /** No value has the id 0. */
  private long end = 1;

  /** Creates a buffer that holds a few values whose sizes add up to {@code bytes}. */
  ValueRing(long bytes, IntFunction<ByteBuffer> allocator) {
    this.allocator = allocator;
    this.capacity = (Math.ceilDiv(bytes, CHUNK_BYTES) + 1) * CHUNK_BYTES;
  }

  /** Adds a value, which must be smaller than the buffer, and returns its id. */
  synchronized long add(ByteString value) {
    long id = end;
    append(ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(value.size()).flip()));
    append(value);
    return id;
  }

  /** Returns the value with the given id, or null if it has been overwritten. */
  synchronized @Nullable ByteString get(long id) {
    if (id <= 0 || id < end - capacity) {
      return null;
    }
    int length = ByteBuffer.wrap(read(id, Integer.BYTES)).getInt();
    return UnsafeByteOperations.unsafeWrap(read(id + Integer.BYTES, length));
  }

  private void append(ByteString bytes) {
    for (int from = 0; from < bytes.size(); ) {
      ByteBuffer chunk = restOfChunk(end);
      int length = Math.min(chunk.remaining(), bytes.size() - from);
      bytes.substring(from, from + length).copyTo(chunk);
      from += length;
      end += length;
    }
  }

  private byte[] read(long position, int length) {
    byte[] bytes = new byte[length];
    for (int from = 0; from < length; ) {
      ByteBuffer chunk = restOfChunk(position + from);
      int count = Math.min(chunk.remaining(), length - from);
      chunk.get(bytes, from, count);
      from += count;
    }
    return bytes;
  }

  private ByteBuffer restOfChunk(long position) {
    int index = (int) (position % capacity / CHUNK_BYTES);
    if (index == chunks.size()) {
      chunks.add(allocator.apply(CHUNK_BYTES));
    }
    return chunks.get(index).position((int) (position % CHUNK_BYTES));
  }
}
