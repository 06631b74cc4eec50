package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Redis stream, stored as a counted B+tree of payloads keyed by entry ID, with a small metadata
 * header and its consumer groups.
 */
public final class TreeStream extends StoredCollection<TreeStream.Item> {
  /** The maximum number of entries in a {@linkplain StreamBlocks block}. */
  public static final int BLOCK_ENTRIES = 100;

  /** A stream entry ID. Both components are unsigned. */
  public record Id(long millis, long sequence) implements Comparable<Id> {
    public static final Id MIN = new Id(0, 0);
    public static final Id MAX = new Id(-1, -1);

    /** Returns the next greater ID. Must not be called on {@link #MAX}. */
    public Id next() {
      return sequence == -1 ? new Id(millis + 1, 0) : new Id(millis, sequence + 1);
    }

    @Override
    public int compareTo(Id other) {
      int byTime = Long.compareUnsigned(millis, other.millis);
      return byTime != 0 ? byTime : Long.compareUnsigned(sequence, other.sequence);
    }

    @Override
    public String toString() {
      return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
    }
  }

  public record Item(Id id, ByteString payload) {
    /** Returns alternating field names and values, or throws {@link CommandError} if malformed. */
    public List<ByteString> fields() {
      List<ByteString> fields;
      try {
        fields = PackedStrings.unpack(payload);
      } catch (IllegalArgumentException malformed) {
        throw CommandError.unreadableData();
      }
      if (fields.isEmpty() || fields.size() % 2 != 0) {
        throw CommandError.unreadableData();
      }
      return fields;
    }
  }

  private @Nullable StreamGroups groups;

  /** The page number of the leaf that was last added to {@link #requestedLeafBytes}. */
  private long lastLeaf;

  private long requestedLeafBytes;

  TreeStream(PageStore store) {
    super(new Tree(store, 0), (leaf, index) -> item(store, leaf, index));
  }

  public static TreeStream open(KeyView view, ByteString key) {
    return new TreeStream(PageStore.open(view, key, KeyType.STREAM, PageSizes.STANDARD));
  }

  /** Returns the encoded metadata header, which is empty for a new stream. */
  public ByteString header() {
    return store.root.header;
  }

  public void header(ByteString header) {
    if (!exists() && store.seedsStreams()) {
      store.drawSeed();
    }
    store.root.header = header;
    store.markRootChanged();
  }

  /** Sets the header of an existing stream, and keeps its {@link StreamFingerprint}. */
  public void setHeaderUnnoticed(ByteString header) {
    if (store.seedsStreams()) {
      store.root.seed ^= StreamFingerprint.ofHeader(header()) ^ StreamFingerprint.ofHeader(header);
    }
    header(header);
  }

  /** Appends an entry, whose ID must be greater than all existing ones. */
  public void append(Id id, ByteString payload) {
    byte[] key = key(id);
    tree.put(tree.find(key), key, payload);
  }

  public StreamGroups groups() {
    if (groups == null) {
      groups = new StreamGroups(store);
    }
    return groups;
  }

  /** Saves any changes, and in the same write purges some data of destroyed consumer groups. */
  public void purgeDestroyedGroupsAndSave() {
    if (store.hasChanged() && store.root.hasAuxiliaryTrees()) {
      groups().purgeDestroyed();
    }
    save();
  }

  public @Nullable Item get(Id id) {
    TreePath path = tree.find(key(id));
    // A path's arrays are indexed by page height, so index 1 is the leaf's parent.
    Page parent = path.pages.length > 1 ? path.pages[1] : null;
    if (parent != null && parent.childNumber(path.indexes[1]) != lastLeaf) {
      lastLeaf = parent.childNumber(path.indexes[1]);
      requestedLeafBytes += parent.childBytes(path.indexes[1]);
    }
    return path.read((leaf, index) -> item(store, leaf, index));
  }

  /**
   * Returns the total size of the leaves that {@link #get} has requested, whether or not they are
   * loaded yet, so that a command can estimate the size of its reply.
   */
  public long requestedLeafBytes() {
    return requestedLeafBytes;
  }

  /** Returns up to {@code count} entries after an ID. */
  public List<Item> after(Id id, long count) {
    long from = countBelow(id, /* orEqual= */ true);
    return hasMissingPages() ? List.of() : range(from, from + Math.min(count, size()));
  }

  public boolean remove(Id id) {
    return tree.remove(tree.find(key(id)));
  }

  public long countBelow(Id id, boolean orEqual) {
    if (id.equals(orEqual ? Id.MAX : Id.MIN)) {
      return orEqual ? size() : 0;
    }
    TreePath path = tree.find(key(id));
    return path.rank() + (orEqual && path.found ? 1 : 0);
  }

  /**
   * Returns the rank of the first entry of the {@linkplain StreamBlocks block} that contains the
   * entry at {@code rank}, given the number of entries ever added to the stream.
   */
  public long startOfBlock(long rank, long entriesAdded) {
    return StreamBlocks.startOfBlock(tree, rank, entriesAdded - size());
  }

  /** Removes a range of ranks, without reading the leaves that are entirely inside it. */
  public void removeRange(long from, long to) {
    removeRanks(from, to);
  }

  @Override
  public void restore(Item item) {
    append(item.id(), item.payload());
  }

  static byte[] key(Id id) {
    byte[] key = new byte[2 * Long.BYTES];
    PageBytes.putFixed(key, 0, Long.BYTES, id.millis());
    PageBytes.putFixed(key, Long.BYTES, Long.BYTES, id.sequence());
    return key;
  }

  private static Item item(PageStore store, Page leaf, int index) {
    return new Item(id(leaf, index, 0), store.value(leaf, index));
  }

  /** Decodes the ID at the given offset of a leaf entry's key. */
  static Id id(Page leaf, int index, int offset) {
    return new Id(
        leaf.numberInKey(index, offset, Long.BYTES),
        leaf.numberInKey(index, offset + Long.BYTES, Long.BYTES));
  }
}
