package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A circular byte buffer of serialized key changes, which backs the watch history. If the changes
 * were kept as objects, they would survive garbage collections and cause most of the pause time.
 *
 * <p>A position is an offset into the sequence of all bytes ever added. Each change is padded to a
 * multiple of eight bytes, so that no numeric field straddles the end of the buffer. The fields and
 * their sizes in bytes are as follows, where the index is the Raft log index and a value length of
 * -1 means that there is no value:
 *
 * <pre>
 * index(8) revision(8) tag(1) key length(3) value length(4) key value padding size(4)
 * </pre>
 */
final class ChangeBuffer {
  private static final int REVISION_OFFSET = 8;
  private static final int KEY_LENGTH_OFFSET = 16;
  private static final int VALUE_LENGTH_OFFSET = 20;
  private static final int KEY_OFFSET = 24;
  private static final int TAG_SHIFT = 24;

  /** The storage, whose capacity is a power of two and doubles when needed. */
  private ByteBuffer buffer = ByteBuffer.allocate(256);

  private long first;
  private long end;

  /** Returns the encoded size of a change, in bytes. */
  static int sizeOf(ByteString key, @Nullable ByteString value) {
    return sizeOf(key.size(), value == null ? 0 : value.size());
  }

  private static int sizeOf(int keyBytes, int valueBytes) {
    return (KEY_OFFSET + keyBytes + valueBytes + Integer.BYTES + 7) & ~7;
  }

  long bytes() {
    return end - first;
  }

  long end() {
    return end;
  }

  /** Appends a change. The tag is a number from 0 to 255 whose meaning the caller defines. */
  void add(long index, ByteString key, long revision, @Nullable ByteString value, int tag) {
    int size = sizeOf(key, value);
    while (bytes() + size > buffer.capacity()) {
      // Copy the content into both halves, so that existing positions stay valid.
      buffer = ByteBuffer.allocate(2 * buffer.capacity()).put(buffer.array()).put(buffer.array());
    }
    buffer
        .putLong(offset(end), index)
        .putLong(offset(end + REVISION_OFFSET), revision)
        .putInt(offset(end + KEY_LENGTH_OFFSET), tag << TAG_SHIFT | key.size())
        .putInt(offset(end + VALUE_LENGTH_OFFSET), value == null ? -1 : value.size())
        .putInt(offset(end + size - Integer.BYTES), size);
    write(end + KEY_OFFSET, key);
    if (value != null) {
      write(end + KEY_OFFSET + key.size(), value);
    }
    end += size;
  }

  /** Removes the oldest change, and returns the index of its log entry. */
  long removeFirst() {
    long index = index(first);
    first = next(first);
    return index;
  }

  /** Removes the changes at or after the given log index. */
  void truncateFrom(long index) {
    end = find(index);
  }

  /**
   * Returns the position of the first change at or after the given log index. The search runs
   * backwards, because most watchers are near the end.
   */
  long find(long index) {
    long position = end;
    while (position > first && index(previous(position)) >= index) {
      position = previous(position);
    }
    return position;
  }

  long next(long position) {
    return position
        + sizeOf(keyLength(position), Math.max(0, intAt(position + VALUE_LENGTH_OFFSET)));
  }

  private long previous(long position) {
    return position - intAt(position - Integer.BYTES);
  }

  long index(long position) {
    return buffer.getLong(offset(position));
  }

  long revision(long position) {
    return buffer.getLong(offset(position + REVISION_OFFSET));
  }

  ByteString key(long position) {
    return read(position + KEY_OFFSET, keyLength(position));
  }

  int tag(long position) {
    return intAt(position + KEY_LENGTH_OFFSET) >>> TAG_SHIFT;
  }

  private int keyLength(long position) {
    return intAt(position + KEY_LENGTH_OFFSET) & ((1 << TAG_SHIFT) - 1);
  }

  boolean hasValue(long position) {
    return intAt(position + VALUE_LENGTH_OFFSET) >= 0;
  }

  @Nullable ByteString value(long position) {
    return value(position, 0);
  }

  /** Returns the value without its first bytes. */
  @Nullable ByteString value(long position, int from) {
    int length = intAt(position + VALUE_LENGTH_OFFSET);
    return length < 0
        ? null
        : read(position + KEY_OFFSET + keyLength(position) + from, length - from);
  }

  ByteString valuePrefix(long position, int length) {
    return read(position + KEY_OFFSET + keyLength(position), length);
  }

  private void write(long position, ByteString bytes) {
    int beforeWrap = buffer.capacity() - offset(position);
    if (bytes.size() <= beforeWrap) {
      bytes.copyTo(buffer.array(), offset(position));
    } else {
      bytes.substring(0, beforeWrap).copyTo(buffer.array(), offset(position));
      bytes.substring(beforeWrap).copyTo(buffer.array(), 0);
    }
  }

  private ByteString read(long position, int length) {
    byte[] bytes = new byte[length];
    int beforeWrap = Math.min(length, buffer.capacity() - offset(position));
    buffer
        .get(offset(position), bytes, 0, beforeWrap)
        .get(0, bytes, beforeWrap, length - beforeWrap);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  private int intAt(long position) {
    return buffer.getInt(offset(position));
  }

  private int offset(long position) {
    return (int) (position & (buffer.capacity() - 1));
  }
}
