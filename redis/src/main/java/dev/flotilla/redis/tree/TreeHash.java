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
 * A hash. A field is either in the first tree or among the {@link ExpiringFields}, and ranks count
 * the latter first. While a tree fits the root, its fields keep the order of insertion.
 *
 * <p>This class reads no clock. Commands open a hash through {@link LiveHashes}, which expires the
 * fields that are due.
 */
public final class TreeHash extends StoredCollection<HashField> {
  /** Null until a field has a deadline. */
  private @Nullable ExpiringFields expiring;

  TreeHash(PageStore store) {
    super(new Tree(store, 0, store.sizes.hashRootBytes()), TreeHash::persistentField);
    expiring = store.root.fieldExpiry == null ? null : new ExpiringFields(store);
  }

  public static TreeHash open(KeyView view, ByteString key) {
    return new TreeHash(PageStore.open(view, key, KeyType.HASH, PageSizes.STANDARD));
  }

  private static HashField persistentField(Page leaf, int index) {
    return new HashField(leaf.key(index), leaf.value(index));
  }

  public @Nullable ByteString get(ByteString name) {
    HashField field = expiring == null ? null : expiring.get(name);
    return field != null ? field.value() : tree.find(name.toByteArray()).read(Page::value);
  }

  public @Nullable HashField field(ByteString name) {
    HashField field = expiring == null ? null : expiring.get(name);
    return field != null ? field : tree.find(name.toByteArray()).read(TreeHash::persistentField);
  }

  /** Returns 0 if the field is absent, or has no deadline. */
  public long deadlineOf(ByteString name) {
    HashField field = expiring == null ? null : expiring.get(name);
    return field == null ? 0 : field.expiresAtMillis();
  }

  /** Stores a field without a deadline, and tells whether it is new. */
  public boolean put(ByteString name, ByteString value) {
    boolean hadDeadline = expiring != null && expiring.remove(name);
    byte[] key = name.toByteArray();
    TreePath path = tree.find(key);
    tree.put(path, key, value);
    return !path.found && !hadDeadline;
  }

  /**
   * @param expiresAtMillis 0 = never; otherwise later than {@link LiveHashes#now}
   */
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
    // An expired field stays, because a command that finds nothing must not write.
    return expiring != null && expiring.get(name) != null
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

  /** A range of all fields need not be in the order of their ranks. */
  @Override
  public List<HashField> range(long from, long to) {
    if (expiring == null) {
      return super.range(from, to);
    }
    long first = expiring.size();
    List<HashField> fields =
        new ArrayList<>(
            from == 0 && to >= size()
                ? expiring.all()
                : expiring.range(Math.min(from, first), Math.min(to, first)));
    fields.addAll(super.range(Math.max(0, from - first), to - first));
    store.limits.requireElements(fields.size(), fields.stream().mapToLong(TreeHash::bytesOf).sum());
    return fields;
  }

  @Override
  public List<HashField> piece(long from, long to) {
    long first = expiring == null ? 0 : expiring.size();
    if (expiring == null || from >= first) {
      return super.piece(from - first, to - first);
    }
    List<HashField> fields = new ArrayList<>(expiring.piece(from, Math.min(to, first)));
    if (to > first && fields.size() == first - from) {
      fields.addAll(super.piece(0, to - first));
    }
    return fields;
  }

  @Override
  public List<HashField> at(long[] ranks) {
    if (expiring == null) {
      return super.at(ranks);
    }
    long first = expiring.size();
    List<HashField> fields = new ArrayList<>(ranks.length);
    long bytes = 0;
    for (long rank : ranks) {
      for (HashField field :
          rank < first ? expiring.at(rank) : super.at(new long[] {rank - first})) {
        bytes += bytesOf(field);
        store.limits.requireElements(ranks.length, bytes);
        fields.add(field);
      }
    }
    return fields;
  }

  private static long bytesOf(HashField field) {
    return (long) field.name().size() + field.value().size();
  }

  /**
   * Both trees have one order, and a step covers the same hashes in each. So a scan returns a field
   * once even if it gains or loses a deadline meanwhile.
   *
   * @param cursor 0, or that of the step before
   * @param count a hint, at least 1
   */
  public Slice<HashField> scan(long cursor, long count) {
    Slice<HashField> persistent = reader.scan(cursor, count);
    if (expiring == null) {
      return persistent;
    }
    Slice<HashField> others = expiring.scan(cursor, count);
    long end =
        LongStream.of(persistent.cursor(), others.cursor())
            .filter(next -> next != 0)
            .min()
            .orElse(0);
    return new Slice<>(
        end,
        Stream.concat(others.items().stream(), persistent.items().stream())
            .filter(field ->
                end == 0 || store.hash(field.name().toByteArray(), 0, field.name().size()) < end)
            .toList());
  }

  /**
   * Drops all expired fields by writing the live ones anew. The group then collects the old pages.
   *
   * @return false if the live fields are too large for that. A run that lacks a page gets true, and
   *     is repeated
   */
  boolean rebuild() {
    List<HashField> live = piece(0, size());
    if (incomplete() || live.size() < size()) {
      return incomplete();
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
