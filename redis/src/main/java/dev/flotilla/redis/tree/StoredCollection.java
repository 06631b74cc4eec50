package dev.flotilla.redis.tree;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.size.KeyBytes;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import dev.flotilla.redis.view.ValueSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A Redis collection that is stored in counted B+trees, opened for one command. The key's value
 * holds the roots, and the other pages are loaded on demand. An absent key is an empty collection.
 * Changes are buffered until {@link #save}, so a command must not open the same key twice and
 * modify both instances. Optional <i>auxiliary trees</i> store a stream's consumer groups or a
 * hash's expiring fields. Ranks are 0-based positions. A range includes its start but not its end,
 * which may exceed the size.
 */
public abstract sealed class StoredCollection<T>
    permits TreeList, TreeHash, TreeMembers, TreeZSet, TreeStream {
  /**
   * If a removal would delete more than this many pages and leave fewer than this many, the
   * collection is cleared and the remaining elements are rewritten instead.
   */
  private static final int REBUILD_PAGES = 256;

  /** The bytes by which a stream entry may exceed the value size limit, for its other fields. */
  public static final int ENTRY_EXTRA_BYTES = 64 << 10;

  /**
   * The value of a collection's key while an import uploads its pages. No release can decode it, so
   * no command reads or modifies a partial collection.
   */
  public static final ByteString IMPORT_PLACEHOLDER = RootRecord.IMPORT_PLACEHOLDER;

  final PageStore store;

  /** The tree that ranks refer to. */
  final Tree tree;

  final TreeReader<T> reader;

  StoredCollection(Tree tree, PageEntryReader<T> entries) {
    this.store = tree.store;
    this.tree = tree;
    this.reader = new TreeReader<>(tree, entries);
  }

  /**
   * Checks the size of a field or a member that is about to be stored, and returns it. These order
   * their collection, so they are never in overflow pages.
   *
   * @throws LimitExceeded if it is too large
   */
  public static ByteString requireWithinSizeLimit(CommandContext context, ByteString name) {
    if (name.size() <= context.maxValueBytes()) {
      return name;
    }
    ValueSizes sizes = context.valueSizes();
    throw new LimitExceeded(
        RedisLimit.VALUE_SIZE,
        context.maxValueBytes() < ValueLimits.MAX_BYTES
            ? sizes.tooLong("an element")
            : "ERR a field or member exceeds the fixed limit of "
                + context.maxValueBytes()
                + " bytes");
  }

  /**
   * Checks the size of a hash's value or a list's element that is about to be stored, and returns
   * it.
   */
  public static ByteString requireValueWithinLimit(CommandContext context, ByteString value) {
    requireWithin(context, value.size());
    return value;
  }

  /** Checks the sizes of a stream entry's fields and values, and packs them into one payload. */
  public static ByteString packEntry(CommandContext context, List<ByteString> fields) {
    long bytes = 0;
    for (ByteString text : fields) {
      bytes += CodedOutputStream.computeBytesSizeNoTag(requireValueWithinLimit(context, text));
    }
    requireWithin(context, bytes - ENTRY_EXTRA_BYTES);
    if (bytes > TxnLimits.MAX_BYTES) {
      context.limits().checkWriteSize(bytes);
    }
    return PackedStrings.pack(fields);
  }

  private static void requireWithin(CommandContext context, long bytes) {
    ValueSizes sizes = context.valueSizes();
    if (bytes > sizes.maxBytes()) {
      throw new LimitExceeded(RedisLimit.VALUE_SIZE, sizes.tooLong("an element"));
    }
  }

  /** Returns the size of a collection's root and leaves, but not of its few inner pages. */
  public static long storedBytes(Item item) {
    var _ = RootRecord.decode(item.knownType(), item.value()); // rejects an unknown format
    return KeyBytes.ofCollection(item.type().storedType(), item.value());
  }

  /** Returns the number of elements in a collection, using only its root. */
  public static long sizeOf(Item item) {
    return RootRecord.decode(item.knownType(), item.value()).elements();
  }

  /** Returns the hash function that orders the collection, or null if it has no seed yet. */
  public static @Nullable ToLongFunction<ByteString> hashFunctionOf(Item item) {
    long seed = RootRecord.decode(item.type(), item.value()).seed;
    if (seed == 0) {
      return null;
    }
    Hasher64 hasher = PageStore.hasher(seed);
    return name -> PageStore.hash(hasher, name.toByteArray(), 0, name.size());
  }

  /**
   * Returns whether two collections of the same type have the same hash order, so that a scan
   * cursor of one is valid for the other.
   */
  public static boolean haveSameHashOrder(Item one, Item other) {
    return RootRecord.decode(one.type(), one.value()).seed
        == RootRecord.decode(other.type(), other.value()).seed;
  }

  public final KeyType type() {
    return store.type;
  }

  /** Returns whether the key existed when the collection was opened. */
  public final boolean exists() {
    return store.existed();
  }

  public long size() {
    return tree.size();
  }

  public boolean isEmpty() {
    return tree.root().count() == 0;
  }

  /** Visits a range of ranks without keeping it. The action must not use this collection. */
  public final void forEach(long from, long to, Consumer<T> action) {
    reader.forEach(from, to, PagePrefetch.RANGE, action);
  }

  /** Returns the total size of all elements, including their length prefixes. */
  public long bytes() {
    return tree.bytes();
  }

  /**
   * Returns whether an operation needed a page that is not loaded yet, so that this run of the
   * command will be discarded and repeated. In that case, lookups may have found nothing, ranges
   * may be short, and changes may have been skipped.
   */
  public final boolean hasMissingPages() {
    return store.hasMissingPages();
  }

  /**
   * Returns the elements in a range of ranks, and prefetches neighbouring leaves. Throws {@link
   * LimitExceeded} if the range exceeds the command's limits.
   */
  public List<T> range(long from, long to) {
    return reader.range(from, to, PagePrefetch.RANGE);
  }

  /**
   * Returns a prefix of {@link #range} that is limited to about 1 MiB, but has at least one element
   * unless the range is empty.
   */
  public List<T> sizeLimitedRange(long from, long to) {
    return reader.sizeLimitedRange(from, to);
  }

  public final List<T> all() {
    return range(0, Long.MAX_VALUE);
  }

  /** Returns the elements at the given ranks, which may repeat. */
  public List<T> at(long[] ranks) {
    return reader.at(ranks);
  }

  /**
   * Returns up to {@code count} distinct random elements. If the count is negative, exactly {@code
   * -count} elements are drawn with replacement.
   */
  public final List<T> sample(RandomGenerator random, long count) {
    return count >= size() ? all() : at(RandomSampling.ranks(random, size(), count, store.limits));
  }

  /** Writes any changes. An empty collection's key is deleted, unless its type has a header. */
  public void save() {
    store.save();
  }

  /** Like {@link #save}, but writes an existing key in any case. */
  public final void saveEvenIfUnchanged() {
    if (exists()) {
      store.markRootChanged();
    }
    save();
  }

  /** Removes a range from a collection whose elements are all in one tree. */
  final void removeRanks(long from, long to) {
    long end = Math.min(to, size());
    if (!rebuildWithout(from, end)) {
      tree.removeRange(from, end);
    }
  }

  /** Adds an element, at the end if order matters, during a rebuild or an import. */
  public abstract void restore(T element);

  /**
   * Removes a range by rewriting the remaining elements, or returns false if that is not cheaper.
   * Trimming a collection of any size to a few elements thus stays within a write's size limit.
   */
  final boolean rebuildWithout(long from, long to) {
    long size = size();
    boolean keepsNothing = to - from >= size && !store.root.hasAuxiliaryTrees();
    if (from >= to || !(keepsNothing || isRebuildCheaper(from, to))) {
      return false;
    }
    List<T> kept = new ArrayList<>(reader.sizeLimitedRange(0, from));
    kept.addAll(reader.sizeLimitedRange(to, size));
    List<Runnable> reinserts = auxiliaryReinserts();
    if (hasMissingPages()) {
      return true;
    }
    if (kept.size() < size - (to - from)) {
      return false;
    }
    store.clear();
    kept.forEach(this::restore);
    reinserts.forEach(Runnable::run);
    return true;
  }

  /** Returns one action per entry of the auxiliary trees, which reinserts that entry. */
  private List<Runnable> auxiliaryReinserts() {
    List<Runnable> steps = new ArrayList<>();
    for (int treeIndex = type().trees().size();
        treeIndex < store.root.rootPages.length;
        treeIndex++) {
      Tree auxiliary = new Tree(store, treeIndex);
      TreeWalk.EntryVisitor keep =
          (_, leaf, index) -> {
            byte[] key = leaf.keyBytes(index);
            ByteString value = leaf.value(index);
            return steps.add(() -> auxiliary.append(key, value));
          };
      new TreeWalk(auxiliary, 0, auxiliary.size(), keep).visitAll(PagePrefetch.NONE);
    }
    return steps;
  }

  private boolean isRebuildCheaper(long from, long to) {
    double threshold = (double) REBUILD_PAGES * store.sizes.pageBytes();
    double removed = (double) bytes() * (to - from) / size();
    return removed > threshold && bytes() - removed + store.root.auxiliaryBytes() < threshold;
  }
}
