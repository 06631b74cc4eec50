package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Redis hash, stored in B+trees ordered by the hash of the field name. Fields with a deadline are
 * kept in {@link ExpiringFields} and have the lowest ranks. All others are in the main tree. While
 * a tree fits in its root page, its fields keep their insertion order.
 *
 * <p>This class reads no clock. Commands open a hash through {@link LazyFieldExpiry}.
 */
public final class TreeHash extends StoredCollection<HashField> {
  /** The fields that have a deadline, or null until there is one. */
  private @Nullable ExpiringFields expiring;

  TreeHash(PageStore store) {
    super(new Tree(store, 0, store.sizes.hashRootBytes()), persistentFields(store));
    expiring = store.root.fieldExpiry == null ? null : new ExpiringFields(store);
  }

  public static TreeHash open(KeyView view, ByteString key) {
    return new TreeHash(PageStore.open(view, key, KeyType.HASH, PageSizes.STANDARD));
  }

  private static PageEntryReader<HashField> persistentFields(PageStore store) {
    return (leaf, index) -> new HashField(leaf.key(index), store.value(leaf, index));
  }

  /** Stops reading overflow pages, for a command that neither uses a value nor writes. */
  public TreeHash withoutValues() {
    store.skipsLargeValues = store.root.hasOverflow;
    return this;
  }

  /** Returns the length of a field's value, or -1 if it is absent, and reads no overflow page. */
  public int valueLength(ByteString name) {
    int expiringLength = expiring == null ? -1 : expiring.valueLength(name);
    if (expiringLength >= 0) {
      return expiringLength;
    }
    TreePath path = tree.find(name.toByteArray());
    return path.found ? path.leaf().fullValueLength(path.index()) : -1;
  }

  public @Nullable ByteString get(ByteString name) {
    HashField field = expiring == null ? null : expiring.get(name);
    return field != null ? field.value() : tree.find(name.toByteArray()).read(store::value);
  }

  public @Nullable HashField field(ByteString name) {
    HashField field = expiring == null ? null : expiring.get(name);
    return field != null ? field : tree.find(name.toByteArray()).read(persistentFields(store));
  }

  /** Returns a field's deadline, or 0 if the field is absent or does not expire. */
  public long deadlineOf(ByteString name) {
    return expiring == null ? 0 : expiring.deadlineOf(name);
  }

  /** Stores a field without a deadline, and returns whether it is new. */
  public boolean put(ByteString name, ByteString value) {
    boolean hadDeadline = expiring != null && expiring.remove(name);
    byte[] key = name.toByteArray();
    TreePath path = tree.find(key);
    tree.put(path, key, value);
    return !path.found && !hadDeadline;
  }

  /** Stores a field with a deadline after {@link LazyFieldExpiry#now}, or with 0 for none. */
  public void put(ByteString name, ByteString value, long expiresAtMillis) {
    if (expiresAtMillis == 0) {
      put(name, value);
      return;
    }
    expiring = expiring == null ? new ExpiringFields(store) : expiring;
    if (!expiring.put(new HashField(name, value, expiresAtMillis))) {
      tree.remove(tree.find(name.toByteArray()));
    }
  }

  public boolean remove(ByteString name) {
    // An expired field is hidden, and stays stored. Removing it would turn a command that finds
    // nothing into a write.
    return expiring != null && expiring.deadlineOf(name) != 0
        ? expiring.remove(name)
        : tree.remove(tree.find(name.toByteArray()));
  }

  public boolean hasDeadlines() {
    return expiring != null;
  }

  @Nullable ExpiringFields expiring() {
    return expiring;
  }

  @Override
  public long size() {
    return tree.size() + (expiring == null ? 0 : expiring.size());
  }

  @Override
  public boolean isEmpty() {
    return size() == 0;
  }

  @Override
  public long bytes() {
    return tree.bytes() + (expiring == null ? 0 : expiring.bytes());
  }

  /** Returns the fields in a range of ranks, in any order if it covers the whole hash. */
  @Override
  public List<HashField> range(long from, long to) {
    if (expiring == null) {
      return super.range(from, to);
    }
    long expiringCount = expiring.size();
    List<HashField> fields =
        new ArrayList<>(
            from == 0 && to >= size()
                ? expiring.all()
                : expiring.range(Math.min(from, expiringCount), Math.min(to, expiringCount)));
    fields.addAll(super.range(Math.max(0, from - expiringCount), to - expiringCount));
    store.limits.checkElementLimits(
        fields.size(), fields.stream().mapToLong(TreeHash::bytesOf).sum());
    return fields;
  }

  /** Returns the first fields of a range of ranks, up to about 1 MiB from each tree. */
  @Override
  public List<HashField> sizeLimitedRange(long from, long to) {
    long expiringCount = expiring == null ? 0 : expiring.size();
    if (expiring == null || from >= expiringCount) {
      return super.sizeLimitedRange(from - expiringCount, to - expiringCount);
    }
    List<HashField> fields =
        new ArrayList<>(expiring.sizeLimitedRange(from, Math.min(to, expiringCount)));
    if (to > expiringCount && fields.size() == expiringCount - from) {
      fields.addAll(super.sizeLimitedRange(0, to - expiringCount));
    }
    return fields;
  }

  @Override
  public List<HashField> at(long[] ranks) {
    if (expiring == null) {
      return super.at(ranks);
    }
    long expiringCount = expiring.size();
    List<HashField> fields = new ArrayList<>(ranks.length);
    long bytes = 0;
    for (long rank : ranks) {
      for (HashField field :
          rank < expiringCount ? expiring.at(rank) : super.at(new long[] {rank - expiringCount})) {
        bytes += bytesOf(field);
        store.limits.checkElementLimits(ranks.length, bytes);
        fields.add(field);
      }
    }
    return fields;
  }

  private static long bytesOf(HashField field) {
    return (long) field.name().size() + field.value().size();
  }

  /**
   * Returns one step of a scan from {@code cursor}, which starts at 0, with about {@code count} (at
   * least 1) fields. A step covers the same hash range in both trees, so a scan returns a field
   * exactly once, even if it gains or loses a deadline meanwhile.
   */
  public Slice<HashField> scan(long cursor, long count) {
    Slice<HashField> persistent = reader.scan(cursor, count);
    if (expiring == null) {
      return persistent;
    }
    Slice<HashField> withDeadline = expiring.scan(cursor, count);
    long end =
        LongStream.of(persistent.cursor(), withDeadline.cursor())
            .filter(next -> next != 0)
            .min()
            .orElse(0);
    return new Slice<>(
        end,
        Stream.concat(withDeadline.items().stream(), persistent.items().stream())
            .filter(field ->
                end == 0 || store.hash(field.name().toByteArray(), 0, field.name().size()) < end)
            .toList());
  }

  /**
   * Drops all expired fields by rewriting the live ones, or returns false if those are too large.
   * If a page is not loaded yet, the result is true, and the command is rerun.
   */
  boolean rebuild() {
    List<HashField> live = sizeLimitedRange(0, size());
    if (hasMissingPages() || live.size() < size()) {
      return hasMissingPages();
    }
    store.clear();
    expiring = null;
    live.forEach(this::restore);
    return true;
  }

  @Override
  public void restore(HashField field) {
    put(field.name(), field.value(), field.expiresAtMillis());
  }

  @Override
  public void save() {
    if (expiring != null && store.hasChanged()) {
      store.root.fieldExpiry = expiring.header(tree.size() > 0);
    }
    super.save();
  }
}
