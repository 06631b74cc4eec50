package dev.flotilla.redis.string;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import org.jspecify.annotations.Nullable;

/** Reads a key's string, and copies it for a change in place. */
final class Strings {
  private Strings() {}

  /** Null if the key is absent. */
  static @Nullable ByteString get(CommandContext context, ByteString key) {
    Item item = context.get(key, KeyType.STRING);
    return item == null ? null : item.value();
  }

  static ByteString getOrEmpty(CommandContext context, ByteString key) {
    ByteString value = get(context, key);
    return value == null ? ByteString.EMPTY : value;
  }

  /** A copy that zeros fill up, so that it has {@code length} bytes from the offset on. */
  static byte[] grown(CommandContext context, ByteString value, long offset, int length) {
    // The view checks the size too, but only after the memory has been spent.
    if (offset > context.maxValueBytes() - length) {
      throw new CommandError(
          "ERR string exceeds maximum allowed size (limits.value-bytes is "
              + context.maxValueBytes()
              + ")");
    }
    byte[] bytes = new byte[Math.max(value.size(), (int) offset + length)];
    value.copyTo(bytes, 0);
    return bytes;
  }

  /** Stores bytes that the caller no longer changes, and keeps the key's expiry. */
  static void update(CommandContext context, ByteString key, byte[] value) {
    context.update(key, KeyType.STRING, UnsafeByteOperations.unsafeWrap(value));
  }

  /** An index of a range: a negative one counts from the end, and stops at the start. */
  static long fromStart(long index, long length) {
    return index < 0 ? Math.max(0, length + index) : index;
  }
}
