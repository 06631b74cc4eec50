package dev.flotilla.redis.tree;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import dev.flotilla.redis.view.TreeSchema;
import dev.flotilla.redis.view.ValueSizes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The working set of one collection's B+tree pages during one command. Changes are buffered, and
 * written to the {@link KeyView} only by {@link #save}. Accessing a page that is not loaded
 * requests it and marks the store as incomplete, and the command is rerun once it is fetched.
 */
final class PageStore {
  /** The width of the seeded hash by which a tree can order its elements. */
  static final int HASH_BITS = 53;

  /** The size of a hash in a separator key: {@link #HASH_BITS}, rounded up to whole bytes. */
  static final int HASH_BYTES = 7;

  /**
   * The maximum page bytes that an ordinary job's command may visit. This also stops the traversal
   * of a malformed imported tree whose pages point to the same children repeatedly.
   */
  private static final long MAX_TOUCHED_BYTES = 256 << 20;

  /** The corresponding limit for a {@linkplain JobLimits#isLarge large} job. */
  private static final long MAX_TOUCHED_BYTES_IF_LARGE = 64L << 30;

  private static final int MIN_TOUCHED_BYTES_PER_PAGE = 512;

  /** The estimated object overhead and spare capacity of a decoded page. */
  private static final int PAGE_OVERHEAD_BYTES = 400;

  private static final int REMOVED_PAGE_HEAP_BYTES = 32;

  final KeyType type;
  final PageSizes sizes;

  final RootRecord root;

  final JobLimits limits;

  /** Whether {@link #value} returns only the tail of a large value. */
  boolean skipsLargeValues;

  private final KeyView view;
  private final ByteString key;

  /** The key's stored value and expiry, or null if the key is absent or being replaced. */
  private final @Nullable Item item;

  private final Map<Long, Page> workingSet = new LinkedHashMap<>();
  private final List<Long> removed = new ArrayList<>();
  private @Nullable Hasher64 hasher;
  private @Nullable Overflow overflow;
  private long touchedBytes;
  private boolean changed;

  /** Whether the next save discards all previously stored parts. */
  private boolean dropsParts;

  private boolean incomplete;

  private PageStore(
      KeyView view, ByteString key, KeyType type, @Nullable Item item, PageSizes sizes) {
    this.view = view;
    this.limits = view.limits();
    this.key = key;
    this.type = type;
    this.item = item;
    this.sizes = sizes;
    this.root = item == null ? new RootRecord(type) : RootRecord.decode(type, item.value());
  }

  static PageStore open(KeyView view, ByteString key, KeyType type, PageSizes sizes) {
    return new PageStore(view, key, type, view.get(key, type), sizes);
  }

  /** Returns an empty collection that replaces the key when it is saved. */
  static PageStore replacing(KeyView view, ByteString key, KeyType type) {
    PageStore store = new PageStore(view, key, type, null, PageSizes.STANDARD);
    store.clear();
    return store;
  }

  boolean existed() {
    return item != null;
  }

  boolean seedsStreams() {
    return view.seedsStreams();
  }

  void drawSeed() {
    root.seed = view.newStamp();
  }

  boolean hasChanged() {
    return changed;
  }

  boolean hasMissingPages() {
    return incomplete;
  }

  long hash(byte[] bytes, int from, int to) {
    if (hasher == null) {
      while (root.seed == 0) {
        root.seed = view.newStamp();
      }
      hasher = hasher(root.seed);
    }
    return hash(hasher, bytes, from, to);
  }

  static Hasher64 hasher(long seed) {
    return Hashing.xxh3_64(seed);
  }

  static long hash(Hasher64 hasher, byte[] bytes, int from, int to) {
    return hasher.hashBytesToLong(bytes, from, to - from) >>> (Long.SIZE - HASH_BITS);
  }

  /** Returns a child page that may be modified, or null if it is not loaded yet. */
  @Nullable Page child(TreeSchema schema, Page parent, int index) {
    Page child = find(schema, parent, index, PageBytes.EMPTY, /* isRetained= */ true);
    if (child != null && workingSet.put(child.number, child) == null) {
      limits.chargePageMemory(heapBytes(child));
    }
    return child;
  }

  /**
   * Returns a child page for reading only, without retaining it, or null if it is not loaded yet. A
   * leaf that is decoded into the {@code buffer} is valid only until the buffer's next use.
   */
  @Nullable Page peek(TreeSchema schema, Page parent, int index, byte[] buffer) {
    return find(schema, parent, index, buffer, /* isRetained= */ false);
  }

  private @Nullable Page find(
      TreeSchema schema, Page parent, int index, byte[] buffer, boolean isRetained) {
    long number = parent.childNumber(index);
    Page child = workingSet.get(number);
    if (child == null) {
      long stamp = parent.childStamp(index);
      ByteString part = part(number, stamp);
      if (part == null) {
        return null;
      }
      child =
          isRetained && view.takeDecoded(part) instanceof Page decoded
              ? decoded
              : Page.ofPart(schema, number, stamp, part, buffer);
    }
    if (child.height != parent.height - 1
        || child.elements() != parent.childElements(index)
        || child.leafBytes() != parent.childBytes(index)) {
      throw CommandError.unreadableData();
    }
    return child;
  }

  /** Returns a stored page, or requests it and returns null. */
  @Nullable ByteString part(long number, long stamp) {
    ByteString part = view.part(key, number, stamp);
    charge(part == null ? 0 : part.size());
    incomplete |= part == null;
    return part;
  }

  Overflow overflow() {
    if (overflow == null) {
      overflow = new Overflow(this, view, key);
    }
    return overflow;
  }

  /** Returns the value of a leaf's entry, which may be in overflow pages. */
  ByteString value(Page leaf, int index) {
    if (skipsLargeValues) {
      // The tree's sizes include the overflow pages, so the entries are counted one by one.
      limits.chargeValueRead(leaf.entryBytes(index));
      return leaf.isReference(index) ? leaf.reference(index).tail() : leaf.value(index);
    }
    if (!leaf.isReference(index)) {
      return leaf.value(index);
    }
    Overflow.Reference reference = leaf.reference(index);
    limits.chargeValueRead(reference.bytes());
    return overflow().read(reference);
  }

  /** Stores a value in overflow pages if it is large. Returns null if it belongs in the leaf. */
  Overflow.@Nullable Reference overflowIfLarge(ByteString value) {
    if (value.size() <= sizes.pageBytes() + Long.BYTES) {
      return null;
    }
    // The margin keeps a value of the inline size in its leaf, with a deadline or a stream's
    // fields.
    ValueSizes values = view.valueSizes();
    if (!values.allowsLargeValues()
        || value.size() <= values.inlineBytes() + values.inlineBytes() / 64) {
      return null;
    }
    limits.expectValueBytes(value.size(), /* isWrite= */ true);
    // A field's deadline is at the end of its value, and must be readable without the pages.
    return overflow().write(value, values.chunkBytes(), Long.BYTES);
  }

  /** Removes a range of a leaf's entries, with their overflow pages. */
  void removeEntries(Page leaf, int from, int to) {
    if (leaf.references() > 0) {
      overflow().release(leaf, from, to);
    }
    leaf.remove(from, to);
  }

  private static long heapBytes(Page page) {
    return (long) page.length() + PAGE_OVERHEAD_BYTES;
  }

  /**
   * Lets a large job wait for an unloaded child page, which is not retained. The {@code window}
   * supplies the numbers of the pages to load: this child and those that will be needed next.
   */
  void streamChild(Page parent, int index, Supplier<List<Long>> window) {
    if (!workingSet.containsKey(parent.childNumber(index))) {
      view.streamParts(key, parent.childNumber(index), parent.childStamp(index), window);
    }
  }

  private void charge(int pageBytes) {
    touchedBytes += Math.max(pageBytes, MIN_TOUCHED_BYTES_PER_PAGE);
    if (touchedBytes > MAX_TOUCHED_BYTES_IF_LARGE) {
      throw new LimitExceeded(
          RedisLimit.TIME,
          "ERR the command exceeds the limit of 64 GiB that it may pass in one collection");
    }
    if (touchedBytes > MAX_TOUCHED_BYTES && !limits.isLarge()) {
      throw limits.exceeded(
          "ERR the command exceeds the limit of 256 MiB that it may pass in one collection");
    }
  }

  /** Requests that a child page be fetched along with any missing pages. */
  void prefetch(Page parent, int index) {
    long number = parent.childNumber(index);
    if (!workingSet.containsKey(number)) {
      view.prefetchPart(key, number, parent.childStamp(index));
    }
  }

  /** Adds a new page, and allocates its part number. */
  void add(Page page) {
    limits.chargePageMemory(PAGE_OVERHEAD_BYTES);
    page.number = root.partNumbers.allocate();
    workingSet.put(page.number, page);
    markChanged(page);
  }

  void markChanged(Page page) {
    if (!page.changed) {
      page.changed = true;
      page.stamp = view.newStamp();
    }
  }

  void markRootChanged() {
    changed = true;
  }

  void remove(long number) {
    charge(0);
    Page page = workingSet.remove(number);
    limits.chargePageMemory(page == null ? REMOVED_PAGE_HEAP_BYTES : -heapBytes(page));
    if (page == null || !page.stored.isEmpty()) {
      removed.add(number);
    }
    root.partNumbers.release(number);
  }

  /**
   * Empties all of the collection's trees in constant time. The key's Raft group garbage-collects
   * the old parts later.
   */
  void clear() {
    for (int i = 0; i < root.rootPages.length; i++) {
      root.rootPages[i] = new Page(0);
    }
    root.partNumbers.releaseAll();
    root.fieldExpiry = null;
    root.hasOverflow = false;
    overflow = null;
    workingSet.clear();
    removed.clear();
    changed = true;
    dropsParts = true;
  }

  void save() {
    if (incomplete || !changed) {
      return;
    }
    if (root.elements() == 0 && !type.hasHeader()) {
      view.delete(key);
      clear();
    } else {
      write();
    }
    changed = false;
  }

  private void write() {
    if (dropsParts) {
      view.put(key, type, root.encode(), item == null ? 0 : item.expiresAtMillis());
      dropsParts = false;
    } else {
      view.update(key, type, root.encode());
    }
    for (long number : removed) {
      view.deletePart(key, number);
    }
    removed.clear();
    if (overflow != null) {
      overflow.save();
    }
    for (Iterator<Page> pages = workingSet.values().iterator(); pages.hasNext(); ) {
      Page page = pages.next();
      boolean isReleased = limits.isLarge(); // avoids having every page in memory twice
      if (isReleased) {
        release(page, pages);
      }
      if (page.changed) {
        ByteString part = page.toPart();
        view.putPart(key, page.number, page.stored, part);
        page.stored = part;
        page.changed = false;
        // A batch's commands on a list or stream all change the same few pages.
        if (!isReleased && part.size() <= 2 * sizes.pageBytes() && view.offerDecoded(part, page)) {
          release(page, pages);
        }
      }
    }
  }

  private void release(Page page, Iterator<Page> position) {
    position.remove();
    limits.chargePageMemory(-heapBytes(page));
  }
}
