package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import dev.flotilla.redis.view.ValueSizes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Redis string that is opened for one command. It is either the key's value or a large string, of
 * which a command reads and writes only the chunks that it needs. An absent key is an empty string.
 * Changes are buffered until {@link #save}.
 */
public final class StoredString {
  /**
   * The size up to which a modification copies the string. A longer string becomes a rope that
   * shares the unchanged bytes, which keeps many changes in a script or pipeline cheap.
   */
  private static final int MAX_COPIED_BYTES = 4096;

  /** Receives the stored pieces of a range in order. The bytes between them are zeros. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns false to end the scan. */
    boolean visit(int offset, ByteString bytes);
  }

  private final KeyView view;
  private final ByteString key;
  private final @Nullable Item item;
  private ByteString inline = ByteString.EMPTY;
  private @Nullable StringChunks chunks;

  private StoredString(KeyView view, ByteString key, @Nullable Item item) {
    this.view = view;
    this.key = key;
    this.item = item;
    if (item != null && item.type() == KeyType.LARGE_STRING) {
      chunks = StringChunks.open(view, key);
    } else if (item != null) {
      inline = item.value();
    }
  }

  /**
   * Opens a key.
   *
   * @throws CommandError {@code WRONGTYPE} if it is no string
   */
  public static StoredString open(KeyView view, ByteString key) {
    Item item = view.get(key);
    if (item != null && !item.knownType().isString()) {
      throw CommandError.wrongType();
    }
    return new StoredString(view, key, item);
  }

  /** Returns a key's whole string, or null if the key is absent. */
  public static @Nullable ByteString get(KeyView view, ByteString key) {
    StoredString string = open(view, key);
    return string.exists() ? string.read(0, string.size()) : null;
  }

  /** Returns the whole string of a key's item, or null if the key is absent or has another type. */
  public static @Nullable ByteString valueOf(KeyView view, ByteString key, @Nullable Item item) {
    if (item == null || !item.knownType().isString()) {
      return null;
    }
    StoredString string = new StoredString(view, key, item);
    return string.read(0, string.size());
  }

  /**
   * Replaces a key of any type, without reading it.
   *
   * @param expiresAtMillis as for {@link KeyView#put}
   */
  public static void put(KeyView view, ByteString key, ByteString value, long expiresAtMillis) {
    ValueSizes sizes = view.valueSizes();
    if (value.size() <= sizes.inlineBytes()) {
      view.put(key, KeyType.STRING, value, expiresAtMillis);
      return;
    }
    requireWithin(sizes, value.size());
    StringChunks chunks = StringChunks.replacing(view, key);
    chunks.grow(value.size());
    chunks.write(0, value);
    chunks.save();
    if (expiresAtMillis != 0) {
      view.expire(key, expiresAtMillis);
    }
  }

  private static void requireWithin(ValueSizes sizes, long bytes) {
    if (bytes > sizes.maxBytes()) {
      throw new LimitExceeded(RedisLimit.VALUE_SIZE, sizes.stringTooLong());
    }
  }

  /** Returns a string of zeros that takes almost no memory. */
  public static ByteString zeros(int count) {
    List<ByteString> pieces = new ArrayList<>();
    StringChunks.addZeros(pieces, count);
    return ByteString.copyFrom(pieces);
  }

  public boolean exists() {
    return item != null;
  }

  public int size() {
    return chunks == null ? inline.size() : chunks.size();
  }

  /** Returns an upper estimate of the heap that the string takes when it is read whole. */
  public long heapBytes() {
    return chunks == null ? inline.size() : chunks.heapBytes();
  }

  /** Returns whether some bytes were read as zeros, so that this run will be repeated. */
  public boolean hasMissingPages() {
    return chunks != null && chunks.hasMissingPages();
  }

  /** Returns a range, which is cut off at the end of the string. */
  public ByteString read(long from, long to) {
    int end = (int) Math.min(to, size());
    if (from >= end) {
      return ByteString.EMPTY;
    }
    return chunks == null ? inline.substring((int) from, end) : chunks.read((int) from, end);
  }

  /** Visits a range like {@link #read}, but without keeping it in memory. */
  public void scan(long from, long to, Visitor visitor) {
    int end = (int) Math.min(to, size());
    if (from < end && chunks != null) {
      chunks.scan((int) from, end, visitor);
    } else if (from < end) {
      var _ = visitor.visit((int) from, inline.substring((int) from, end));
    }
  }

  /**
   * Pads the string with zeros to at least {@code offset + length} bytes.
   *
   * @throws CommandError if that exceeds the limit
   */
  public void pad(long offset, int length) {
    ValueSizes sizes = view.valueSizes();
    if (offset > Math.max(sizes.maxBytes(), size()) - length) {
      throw CommandError.limitExceeded(RedisLimit.VALUE_SIZE, sizes.stringTooLong());
    }
    int newSize = (int) offset + length;
    if (newSize <= size()) {
      return;
    }
    if (chunks == null && newSize <= sizes.inlineBytes()) {
      inline = inline.concat(UnsafeByteOperations.unsafeWrap(new byte[newSize - inline.size()]));
    } else {
      chunks(newSize);
    }
  }

  /** Grows the string, which makes it a large one. */
  private StringChunks chunks(int newSize) {
    if (chunks == null) {
      chunks = StringChunks.replacing(view, key);
      chunks.grow(inline.size());
      chunks.write(0, inline);
    }
    chunks.grow(newSize);
    return chunks;
  }

  /** Overwrites a range, which must end within the string. */
  public void write(int offset, ByteString bytes) {
    if (chunks != null) {
      chunks.write(offset, bytes);
    } else if (inline.size() > MAX_COPIED_BYTES) {
      inline =
          inline.substring(0, offset).concat(bytes).concat(inline.substring(offset + bytes.size()));
    } else {
      byte[] copy = inline.toByteArray();
      bytes.copyTo(copy, offset);
      inline = UnsafeByteOperations.unsafeWrap(copy);
    }
  }

  public void append(ByteString bytes) {
    ValueSizes sizes = view.valueSizes();
    int oldSize = size();
    long newSize = (long) oldSize + bytes.size();
    if (chunks == null && newSize <= sizes.inlineBytes()) {
      inline = inline.concat(bytes);
    } else if (!bytes.isEmpty()) {
      requireWithin(sizes, newSize);
      chunks((int) newSize).write(oldSize, bytes);
    }
  }

  /** Writes the changes, and keeps the key's expiry. An absent key is created. */
  public void save() {
    if (chunks == null) {
      view.update(key, KeyType.STRING, inline);
      return;
    }
    chunks.save();
    if (item != null && item.type() == KeyType.STRING && item.expiresAtMillis() != 0) {
      view.expire(key, item.expiresAtMillis());
    }
  }

  /** Replaces the whole string, and keeps the key's expiry. */
  public void replace(ByteString value) {
    if (chunks == null && value.size() <= view.valueSizes().inlineBytes()) {
      view.update(key, KeyType.STRING, value);
    } else {
      put(view, key, value, item == null ? 0 : item.expiresAtMillis());
    }
  }
}
