package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandError;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The changed bytes of a large string's chunk that are buffered in its leaf, ordered by offset.
 * Scattered small writes, such as those of a Bloom filter, thus rewrite a chunk's page only once in
 * {@link #MAX_COUNT} changes.
 */
record ChunkPatches(ByteString encoded) {
  /** A reference with this many patches in its tail stays below its limit of 128 bytes. */
  static final int MAX_COUNT = 32;

  /** The size of the largest chunk whose offsets a patch can store. */
  static final int MAX_CHUNK_BYTES = 1 << 16;

  static final ChunkPatches NONE = new ChunkPatches(ByteString.EMPTY);

  private static final int PATCH_BYTES = 3;

  static ChunkPatches decode(ByteString encoded, int chunkBytes) {
    ChunkPatches patches = new ChunkPatches(encoded);
    boolean isValid = encoded.size() % PATCH_BYTES == 0 && patches.end() <= chunkBytes;
    for (int i = 1; i < patches.count(); i++) {
      isValid &= patches.offset(i - 1) < patches.offset(i);
    }
    if (!isValid) {
      throw CommandError.unreadableData();
    }
    return patches;
  }

  int count() {
    return encoded.size() / PATCH_BYTES;
  }

  int offset(int index) {
    int at = index * PATCH_BYTES;
    return ((encoded.byteAt(at) & 0xff) << 8) | (encoded.byteAt(at + 1) & 0xff);
  }

  ByteString value(int index) {
    return encoded.substring(index * PATCH_BYTES + Short.BYTES, (index + 1) * PATCH_BYTES);
  }

  /** Returns the offset after the last patch. */
  int end() {
    return count() == 0 ? 0 : offset(count() - 1) + 1;
  }

  /** Returns the patches within a range of offsets. */
  ChunkPatches between(int from, int to) {
    int first = 0;
    while (first < count() && offset(first) < from) {
      first++;
    }
    int end = first;
    while (end < count() && offset(end) < to) {
      end++;
    }
    return new ChunkPatches(encoded.substring(first * PATCH_BYTES, end * PATCH_BYTES));
  }

  /** Returns the patches after a write, or null if they would be too many. */
  @Nullable ChunkPatches with(int start, ByteString bytes) {
    ChunkPatches before = between(0, start);
    ChunkPatches after = between(start + bytes.size(), MAX_CHUNK_BYTES);
    int total = before.count() + bytes.size() + after.count();
    if (total > MAX_COUNT) {
      return null;
    }
    ByteBuffer out = ByteBuffer.allocate(total * PATCH_BYTES);
    before.encoded.copyTo(out);
    for (int i = 0; i < bytes.size(); i++) {
      out.putShort((short) (start + i)).put(bytes.byteAt(i));
    }
    after.encoded.copyTo(out);
    return new ChunkPatches(ByteString.copyFrom(out.flip()));
  }

  /** Returns a range of a page's content with the patches applied. */
  ByteString read(ByteString content, int from, int to) {
    ChunkPatches within = between(from, to);
    if (within.count() == 0) {
      return content.substring(from, to);
    }
    byte[] bytes = content.substring(from, to).toByteArray();
    within.applyTo(bytes, from);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /** Writes the patches into a range of the chunk that begins at {@code from}. */
  void applyTo(byte[] bytes, int from) {
    for (int i = 0; i < count(); i++) {
      value(i).copyTo(bytes, offset(i) - from);
    }
  }
}
