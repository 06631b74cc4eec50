package dev.flotilla.redis.string;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisLimit;
import org.jspecify.annotations.Nullable;

/** Helpers with which commands read and modify string values. */
final class Strings {
  /**
   * The size up to which a modification copies the string. A longer string becomes a rope that
   * shares the unchanged bytes.
   */
  private static final int MAX_COPIED_BYTES = 4096;

  private Strings() {}

  /** Returns a key's string, or null if the key is absent. */
  static @Nullable ByteString get(CommandContext context, ByteString key) {
    Item item = context.get(key, KeyType.STRING);
    return item == null ? null : item.value();
  }

  static ByteString getOrEmpty(CommandContext context, ByteString key) {
    ByteString value = get(context, key);
    return value == null ? ByteString.EMPTY : value;
  }

  /** Returns the value, padded with zeros to at least {@code offset + length} bytes. */
  static ByteString padWithZeros(
      CommandContext context, ByteString value, long offset, int length) {
    // Check the size now, because the check on storing the value would come after the padding has
    // been allocated.
    if (offset > context.maxValueBytes() - length) {
      throw CommandError.limitExceeded(
          RedisLimit.VALUE_SIZE,
          "ERR string exceeds maximum allowed size (limits.value-bytes is "
              + context.maxValueBytes()
              + ")");
    }
    int missing = (int) offset + length - value.size();
    return missing > 0 ? value.concat(UnsafeByteOperations.unsafeWrap(new byte[missing])) : value;
  }

  /**
   * Returns the value with the bytes at {@code offset} overwritten. The replacement must end within
   * the value. A large value is not copied, which keeps many changes to one bitmap in a script or
   * pipeline cheap.
   */
  static ByteString overwrite(ByteString value, int offset, ByteString replacement) {
    if (value.size() > MAX_COPIED_BYTES) {
      return value
          .substring(0, offset)
          .concat(replacement)
          .concat(value.substring(offset + replacement.size()));
    }
    byte[] bytes = value.toByteArray();
    replacement.copyTo(bytes, offset);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /** Resolves a range index. A negative index counts from the end, and is clamped to 0. */
  static long resolveIndex(long index, long length) {
    return index < 0 ? Math.max(0, length + index) : index;
  }
}
