package dev.flotilla.redis.tree;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.google.protobuf.ByteString;
import dev.flotilla.proto.size.KeyBytes;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A collection as one command sees it. An absent key is an empty collection. Changes reach the view
 * only with {@link #save}, so a command must not open one key twice and change both.
 *
 * <p>Ranks count from 0. A range includes its start but not its end, which may lie beyond the size.
 *
 * @param <T> an element
 */
public abstract sealed class StoredCollection<T>
    permits TreeList, TreeHash, TreeMembers, TreeZSet, TreeStream {
  /** When more pages than this go and fewer stay, the collection is written anew. */
  private static final int REBUILD_PAGES = 256;

  /** What a stream's entry may have beyond a value's limit, for its other fields and the names. */
  public static final int ENTRY_EXTRA_BYTES = 64 << 10;

  /**
   * The root of a collection while an import uploads its pages. No release can decode it, so no
   * command reads or changes half a collection.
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
   * Returns an element, a field or a value that is about to be stored.
   *
   * @throws LimitExceeded if it is too large
   */
  public static ByteString requireStorable(CommandContext context, ByteString element) {
    return requireWithin(context.maxValueBytes(), element);
  }

  /** The same for the fields and values of a stream's entry, which it returns packed. */
  public static ByteString storableEntry(CommandContext context, List<ByteString> fields) {
    fields.forEach(text -> requireStorable(context, text));
    return requireWithin(context.maxValueBytes() + ENTRY_EXTRA_BYTES, PackedStrings.pack(fields));
  }

  private static ByteString requireWithin(int maxBytes, ByteString element) {
    if (element.size() > maxBytes) {
      throw new LimitExceeded(
          RedisLimit.VALUE_SIZE,
          "ERR an element exceeds the limit of " + maxBytes + " bytes (limits.value-bytes)");
    }
    return element;
  }

  /** The bytes of a collection's root and of its leaves. The pages between them add little. */
  public static long storedBytes(Item item) {
    var _ = RootRecord.decode(item.knownType(), item.value()); // refuses an unknown form
    return KeyBytes.ofCollection(item.type().stored(), item.value());
  }

  /** The number of a collection's elements, which its root tells. */
  public static long sizeOf(Item item) {
    return RootRecord.decode(item.knownType(), item.value()).elements();
  }

  /** Gives the place of a member or a field in the tree by hash; null while there is none. */
  public static @Nullable ToLongFunction<ByteString> placesIn(Item item) {
    long seed = RootRecord.decode(item.type(), item.value()).seed;
    if (seed == 0) {
      return null;
    }
    Hasher64 hasher = PageStore.hasher(seed);
    return name -> PageStore.hash(hasher, name.toByteArray(), 0, name.size());
  }

  /** Whether a scan that began in one of two roots of a type may go on in the other. */
  public static boolean haveOneOrder(Item one, Item other) {
    return RootRecord.decode(one.type(), one.value()).seed
        == RootRecord.decode(other.type(), other.value()).seed;
  }

  public final KeyType type() {
    return store.type;
  }

  /** Whether the key was present when it was opened. */
  public final boolean exists() {
    return store.existed();
  }

  public long size() {
    return tree.size();
  }

  public boolean isEmpty() {
    return tree.top().count() == 0;
  }

  /** The bytes of all elements, with a few for each one's lengths. */
  public long bytes() {
    return tree.bytes();
  }

  /**
   * Whether a page was not read yet, so that the run is discarded. Lookups may then have found
   * nothing, ranges may be short, and changes may have been skipped.
   */
  public final boolean incomplete() {
    return store.incomplete();
  }

  /**
   * @throws LimitExceeded if the range passes the job's limits
   */
  public List<T> range(long from, long to) {
    return reader.range(from, to, PagePrefetch.RANGE);
  }

  /**
   * Like a range, but it ends early after about 1 MiB. It has at least one element if any is there.
   */
  public List<T> piece(long from, long to) {
    return reader.piece(from, to);
  }

  public final List<T> all() {
    return range(0, Long.MAX_VALUE);
  }

  /** The elements with these ranks, which may repeat. */
  public List<T> at(long[] ranks) {
    return reader.at(ranks);
  }

  /**
   * Random elements.
   *
   * @param count up to this many different ones; if it is negative, exactly so many that may repeat
   */
  public final List<T> pick(RandomGenerator random, long count) {
    return count >= size() ? all() : at(Picks.ranks(random, size(), count, store.limits));
  }

  /**
   * Writes the changes, if there are any. The key of an empty collection goes, unless it has a
   * header.
   */
  public void save() {
    store.save();
  }

  /** Removes a range from a collection that has only one tree. */
  final void cut(long from, long to) {
    long end = Math.min(to, size());
    if (!rebuildWithout(from, end)) {
      tree.removeRange(from, end);
    }
  }

  /** Adds an element, at the end if the collection has an order. */
  public abstract void restore(T element);

  /**
   * Removes a range by writing the rest anew, if that is cheaper. So trimming a collection of any
   * size to a few elements stays within the limit of a write.
   *
   * @return false if the range is still to be removed
   */
  final boolean rebuildWithout(long from, long to) {
    long size = size();
    boolean keepsNothing = to - from >= size && !store.root.hasFurtherTrees();
    if (from >= to || !(keepsNothing || isMostlyWithin(from, to))) {
      return false;
    }
    List<T> kept = new ArrayList<>(reader.piece(0, from));
    kept.addAll(reader.piece(to, size));
    List<Runnable> further = furtherElements();
    if (incomplete()) {
      return true;
    }
    if (kept.size() < size - (to - from)) {
      return false;
    }
    store.clear();
    kept.forEach(this::restore);
    further.forEach(Runnable::run);
    return true;
  }

  /** For each element of the further trees, the step that adds it again. */
  private List<Runnable> furtherElements() {
    List<Runnable> steps = new ArrayList<>();
    for (int slot = type().trees().size(); slot < store.root.tops.length; slot++) {
      Tree further = new Tree(store, slot);
      TreeWalk.EntryVisitor keep =
          (_, leaf, index) -> {
            byte[] key = leaf.keyBytes(index);
            ByteString value = leaf.value(index);
            return steps.add(() -> further.append(key, value));
          };
      new TreeWalk(further, 0, further.size(), keep).all(PagePrefetch.NONE);
    }
    return steps;
  }

  private boolean isMostlyWithin(long from, long to) {
    double threshold = (double) REBUILD_PAGES * store.sizes.pageBytes();
    double removed = (double) bytes() * (to - from) / size();
    return removed > threshold && bytes() - removed + store.root.furtherBytes() < threshold;
  }
}
