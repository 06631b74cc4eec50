package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import dev.flotilla.redis.view.StringPages;
import dev.flotilla.redis.view.ValueSizes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Redis string that is opened for one command. It is the key's whole value, the pages of that
 * value that the command uses, or a large string, of which it uses only some chunks. An absent key
 * is an empty string. Changes are buffered until {@link #save}.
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
  private @Nullable Item item;
  private ByteString inline = ByteString.EMPTY;
  private @Nullable StringChunks chunks;
  private @Nullable StringEditor pages;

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

  /** Like {@link #open}, but for a command that reads or changes only parts of the string. */
  public static StoredString openRanges(KeyView view, ByteString key) {
    StringPages pages = view.stringPages(key);
    if (pages == null) {
      return open(view, key);
    }
    StoredString string = new StoredString(view, key, null);
    string.pages = new StringEditor(pages);
    return string;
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
    return pages != null ? pages.exists() : item != null;
  }

  public int size() {
    return pages != null ? pages.size() : chunks == null ? inline.size() : chunks.size();
  }

  /** Returns an upper estimate of the heap that the string takes when it is read whole. */
  public long heapBytes() {
    return chunks == null ? size() : chunks.heapBytes();
  }

  /** Returns whether some bytes were read as zeros, so that this run will be repeated. */
  public boolean hasMissingPages() {
    return pages != null ? pages.hasMissingPages() : chunks != null && chunks.hasMissingPages();
  }

  /** Returns a range, which is cut off at the end of the string. */
  public ByteString read(long from, long to) {
    int end = (int) Math.min(to, size());
    if (from >= end) {
      return ByteString.EMPTY;
    }
    if (pages != null) {
      return pages.read((int) from, end);
    }
    return chunks == null ? inline.substring((int) from, end) : chunks.read((int) from, end);
  }

  /** Visits a range like {@link #read}, but without keeping it in memory. */
  public void scan(long from, long to, Visitor visitor) {
    int end = (int) Math.min(to, size());
    if (from < end && chunks != null) {
      chunks.scan((int) from, end, visitor);
    } else if (from < end) {
      var _ = visitor.visit((int) from, read(from, end));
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
    if (pages != null && newSize <= sizes.inlineBytes()) {
      pages.grow(newSize);
    } else if (chunks == null && newSize <= sizes.inlineBytes()) {
      inline = inline.concat(UnsafeByteOperations.unsafeWrap(new byte[newSize - inline.size()]));
    } else {
      chunks(newSize);
    }
  }

  /** Reads the whole value instead of its pages, none of which may have been changed. */
  private void leavePages() {
    if (pages != null) {
      pages = null;
      item = view.get(key);
      inline = item == null ? ByteString.EMPTY : item.value();
    }
  }

  /** Grows the string, which makes it a large one. */
  private StringChunks chunks(int newSize) {
    leavePages();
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
    if (pages != null) {
      pages.write(offset, bytes);
    } else if (chunks != null) {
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
    if (pages != null && newSize <= sizes.inlineBytes()) {
      pages.grow((int) newSize);
      pages.write(oldSize, bytes);
    } else if (chunks == null && newSize <= sizes.inlineBytes()) {
      inline = inline.concat(bytes);
    } else if (!bytes.isEmpty()) {
      requireWithin(sizes, newSize);
      chunks((int) newSize).write(oldSize, bytes);
    }
  }

  /** Writes the changes, and keeps the key's expiry. An absent key is created. */
  public void save() {
    if (pages != null) {
      pages.save();
      return;
    }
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
    if (pages != null
        && value.size() >= size()
        && value.size() <= view.valueSizes().inlineBytes()) {
      pages.grow(value.size());
      pages.write(0, value);
      pages.save();
      return;
    }
    leavePages();
    if (chunks == null && value.size() <= view.valueSizes().inlineBytes()) {
      view.update(key, KeyType.STRING, value);
    } else {
      put(view, key, value, item == null ? 0 : item.expiresAtMillis());
    }
  }
}
