package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The overflow pages of one key during one command. They hold the values that are too large for a
 * leaf, as in SQLite. Values share their memory with the pages, so a command needs no second copy.
 */
final class Overflow {
  /** The size above which a large job reads through the page cache, and retains no page. */
  static final int MIN_STREAMED_BYTES = 2 << 20;

  private static final int NUMBER_BYTES = 6;
  private static final int REFERENCE_BYTES = NUMBER_BYTES + 2 * Integer.BYTES + Long.BYTES;

  /**
   * Locates a value, which consists of the content of consecutive pages and a tail.
   *
   * @param bytes the content of all pages
   * @param chunkBytes the content of each page but the last
   * @param stamp the stamp of all pages
   */
  record Reference(long first, int bytes, int chunkBytes, long stamp, ByteString tail) {
    static Reference at(byte[] data, int from, int to) {
      ByteBuffer in = ByteBuffer.wrap(data, from + NUMBER_BYTES, to - from - NUMBER_BYTES);
      return new Reference(
          PageBytes.getFixed(data, from, NUMBER_BYTES),
          in.getInt(),
          in.getInt(),
          in.getLong(),
          ByteString.copyFrom(in));
    }

    byte[] encode() {
      return ByteBuffer.allocate(REFERENCE_BYTES + tail.size())
          .put(PageBytes.ofFixed(NUMBER_BYTES, first))
          .putInt(bytes)
          .putInt(chunkBytes)
          .putLong(stamp)
          .put(tail.toByteArray())
          .array();
    }

    Reference withTail(ByteString newTail) {
      return new Reference(first, bytes, chunkBytes, stamp, newTail);
    }

    /** Returns the number after that of the last page. */
    long end() {
      return first + Math.ceilDiv(bytes, chunkBytes);
    }

    int valueBytes() {
      return bytes + tail.size();
    }
  }

  private record Change(ByteString before, ByteString after) {}

  private final PageStore store;
  private final KeyView view;
  private final ByteString key;
  private final Map<Long, Change> changes = new LinkedHashMap<>();
  private long copiedBytes;

  Overflow(PageStore store, KeyView view, ByteString key) {
    this.store = store;
    this.view = view;
    this.key = key;
  }

  static boolean isValid(byte[] data, int from, int to) {
    if (to - from < REFERENCE_BYTES) {
      return false;
    }
    Reference reference = Reference.at(data, from, to);
    return reference.bytes > 0
        && reference.bytes <= ValueLimits.MAX_REDIS_BYTES + StoredCollection.ENTRY_EXTRA_BYTES
        && reference.chunkBytes > 0
        && reference.end() - reference.first <= 1 << 20;
  }

  static boolean isPage(ByteString part) {
    return !part.isEmpty() && part.byteAt(0) == PageBytes.OVERFLOW_FORMAT;
  }

  /** Returns a value, of which only the tail is there if a page is not loaded yet. */
  ByteString read(Reference reference) {
    boolean streams = reference.bytes > MIN_STREAMED_BYTES && store.limits.isLarge();
    List<ByteString> chunks = new ArrayList<>();
    for (long number = reference.first; number < reference.end(); number++) {
      if (streams && !store.hasMissingPages()) {
        long from = number;
        long to = Math.min(reference.end(), from + pagesPerRead(reference.chunkBytes));
        view.streamParts(
            key, number, reference.stamp, () -> LongStream.range(from, to).boxed().toList());
      } else if (streams) {
        return reference.tail;
      }
      ByteString page = page(reference, number);
      if (page != null) {
        chunks.add(page.substring(Page.HEADER_BYTES));
      }
    }
    return chunks.size() < reference.end() - reference.first
        ? reference.tail
        : ByteString.copyFrom(chunks).concat(reference.tail);
  }

  /** Like {@link #read}, but only the bytes that the command uses count as its work. */
  ByteString readChunk(Reference reference, int usedBytes) {
    ByteString content = read(reference);
    if (!content.isEmpty() && !isChanged(reference.first)) {
      view.discountRead(content.size() - usedBytes);
    }
    return content;
  }

  /** Loads the page of a large string's chunk, and those of the following chunks of its leaf. */
  void streamChunks(Page leaf, int index) {
    Reference reference = leaf.reference(index);
    view.streamParts(
        key,
        reference.first,
        reference.stamp,
        () -> {
          List<Long> numbers = new ArrayList<>();
          int end = Math.min(leaf.count(), index + pagesPerRead(reference.chunkBytes));
          for (int i = index; i < end; i++) {
            if (leaf.isReference(i)) {
              numbers.add(leaf.reference(i).first);
            }
          }
          return numbers;
        });
  }

  private static int pagesPerRead(int chunkBytes) {
    return Math.max(1, TxnLimits.LARGE_STEP_BYTES / (chunkBytes + 1024));
  }

  /** Returns a page as it is stored, or requests it and returns null. */
  @Nullable ByteString page(Reference reference, long number) {
    Change change = changes.get(number);
    ByteString page = change == null ? store.part(number, reference.stamp) : change.after;
    long rest = reference.bytes - (number - reference.first) * reference.chunkBytes;
    if (page != null
        && !(isPage(page)
            && page.size() == Page.HEADER_BYTES + Math.min(rest, reference.chunkBytes))) {
      throw CommandError.unreadableData();
    }
    return page;
  }

  /**
   * Stores a value in new pages.
   *
   * @param tailBytes how many of the last bytes stay in the leaf
   */
  Reference write(ByteString value, int chunkBytes, int tailBytes) {
    int bytes = value.size() - tailBytes;
    long first = store.root.partNumbers.allocateRun(Math.ceilDiv(bytes, chunkBytes));
    Reference reference =
        new Reference(first, bytes, chunkBytes, view.newStamp(), value.substring(bytes));
    ByteString header = header(reference.stamp);
    for (int at = 0; at < bytes; at += chunkBytes) {
      ByteString chunk = value.substring(at, Math.min(bytes, at + chunkBytes));
      // A slice would keep a script's whole string alive after the script has stopped counting it.
      ByteString page = header.concat(view.inScript() ? copyOf(chunk) : chunk);
      changes.put(first + at / chunkBytes, new Change(ByteString.EMPTY, page));
    }
    store.root.hasOverflow = true;
    return reference;
  }

  /** Replaces the content of a value's only page, so that only the difference is sent. */
  Reference rewrite(Reference old, ByteString value) {
    Change earlier = changes.get(old.first);
    ByteString before = earlier == null ? page(old, old.first) : earlier.before;
    long stamp = view.newStamp();
    changes.put(
        old.first,
        new Change(before == null ? ByteString.EMPTY : before, header(stamp).concat(value)));
    return new Reference(old.first, value.size(), old.chunkBytes, stamp, ByteString.EMPTY);
  }

  boolean isChanged(long number) {
    return changes.containsKey(number);
  }

  /** Copies a chunk, and counts the copy against the job's memory until it is saved. */
  ByteString copyOf(ByteString chunk) {
    copiedBytes += chunk.size();
    store.limits.chargePageMemory(chunk.size());
    return UnsafeByteOperations.unsafeWrap(chunk.toByteArray());
  }

  private static ByteString header(long stamp) {
    byte[] header = Arrays.copyOf(new byte[] {PageBytes.OVERFLOW_FORMAT}, Page.HEADER_BYTES);
    PageBytes.putFixed(header, Page.STAMP_OFFSET, Long.BYTES, stamp);
    return UnsafeByteOperations.unsafeWrap(header);
  }

  /** Deletes the pages to which a range of a leaf's entries refer. */
  void release(Page leaf, int from, int to) {
    for (int i = from; i < to; i++) {
      if (leaf.isReference(i)) {
        Reference reference = leaf.reference(i);
        for (long number = reference.first; number < reference.end(); number++) {
          changes.remove(number);
          store.remove(number);
        }
      }
    }
  }

  void save() {
    store.limits.chargePageMemory(-copiedBytes);
    copiedBytes = 0;
    changes.forEach((number, change) -> view.putPart(key, number, change.before, change.after));
    changes.clear();
  }
}
