package dev.flotilla.redis.string;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisLimit;
import org.jspecify.annotations.Nullable;

/** Reads a key's string, and changes parts of it. */
final class Strings {
  /** A longer string shares its bytes with the one before a change. */
  private static final int MAX_COPIED_BYTES = 4096;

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

  /** Filled up with zeros, so that it has {@code length} bytes from the offset on. */
  static ByteString grown(CommandContext context, ByteString value, long offset, int length) {
    // The view checks the size too, but only after the memory has been spent.
    if (offset > context.maxValueBytes() - length) {
      throw CommandError.exceeding(
          RedisLimit.VALUE_SIZE,
          "ERR string exceeds maximum allowed size (limits.value-bytes is "
              + context.maxValueBytes()
              + ")");
    }
    int missing = (int) offset + length - value.size();
    return missing > 0 ? value.concat(UnsafeByteOperations.unsafeWrap(new byte[missing])) : value;
  }

  /**
   * With other bytes from an offset on, which end within it. So a script or a pipeline of many
   * changes to a large bitmap does not copy it for each.
   */
  static ByteString replaced(ByteString value, int offset, ByteString part) {
    if (value.size() > MAX_COPIED_BYTES) {
      return value.substring(0, offset).concat(part).concat(value.substring(offset + part.size()));
    }
    byte[] bytes = value.toByteArray();
    part.copyTo(bytes, offset);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /** An index of a range: a negative one counts from the end, and stops at the start. */
  static long fromStart(long index, long length) {
    return index < 0 ? Math.max(0, length + index) : index;
  }
}
