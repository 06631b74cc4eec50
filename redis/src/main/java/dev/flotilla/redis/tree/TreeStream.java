package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A stream: payloads by id, a small header, and its consumer groups. */
public final class TreeStream extends StoredCollection<TreeStream.Item> {
  /** The most entries in one of the blocks that trimming with {@code ~} removes. */
  public static final int BLOCK_ENTRIES = 100;

  /** Both numbers are unsigned. */
  public record Id(long millis, long sequence) implements Comparable<Id> {
    public static final Id MIN = new Id(0, 0);
    public static final Id MAX = new Id(-1, -1);

    /** The next higher id, of any but the highest. */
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
    /**
     * The payload as fields, each followed by its value.
     *
     * @throws CommandError if it is anything else
     */
    public List<ByteString> fields() {
      List<ByteString> fields;
      try {
        fields = PackedStrings.unpack(payload);
      } catch (IllegalArgumentException notStrings) {
        throw CommandError.unreadable();
      }
      if (fields.isEmpty() || fields.size() % 2 != 0) {
        throw CommandError.unreadable();
      }
      return fields;
    }
  }

  private @Nullable StreamGroups groups;
  private long lastLeaf;
  private long lookedUpBytes;

  TreeStream(PageStore store) {
    super(new Tree(store, 0), TreeStream::item);
  }

  public static TreeStream open(KeyView view, ByteString key) {
    return new TreeStream(PageStore.open(view, key, KeyType.STREAM, PageSizes.STANDARD));
  }

  /** Empty in a new stream. */
  public ByteString header() {
    return store.root.header;
  }

  public void header(ByteString header) {
    store.root.header = header;
    store.markRootChanged();
  }

  /**
   * @param id above all others
   */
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

  /** Saves the changes, and with them removes some of what destroyed groups have left. */
  public void tidyAndSave() {
    if (store.hasChanged() && store.root.hasFurtherTrees()) {
      groups().tidy();
    }
    save();
  }

  public @Nullable Item get(Id id) {
    TreePath path = tree.find(key(id));
    Page parent = path.pages.length > 1 ? path.pages[1] : null;
    if (parent != null && parent.childNumber(path.indexes[1]) != lastLeaf) {
      lastLeaf = parent.childNumber(path.indexes[1]);
      lookedUpBytes += parent.childBytes(path.indexes[1]);
    }
    return path.read(TreeStream::item);
  }

  /**
   * The bytes of the leaves that {@link #get} has asked for, whether or not they are read yet. So a
   * command can stop before it asks for too much.
   */
  public long lookedUpBytes() {
    return lookedUpBytes;
  }

  /** Up to so many entries above an id. They end with the leaf that passes the bytes. */
  public List<Item> after(Id id, int count, long bytes) {
    long from = countBelow(id, true);
    List<Item> items = new ArrayList<>();
    if (!incomplete()) {
      new TreeWalk(tree, from, from + count, (_, leaf, index) -> items.add(item(leaf, index)))
          .upTo(bytes, PagePrefetch.RANGE);
    }
    return items;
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
   * The rank of the first entry in the {@linkplain StreamBlocks block} that has this one.
   *
   * @param entriesAdded in the stream's life
   */
  public long startOfBlock(long rank, long entriesAdded) {
    return StreamBlocks.startOfBlock(tree, rank, entriesAdded - size());
  }

  /** Reads only the leaves at the ends of the range. */
  public void removeRange(long from, long to) {
    cut(from, to);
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

  private static Item item(Page leaf, int index) {
    return new Item(id(leaf, index, 0), leaf.value(index));
  }

  /** The id that begins at this offset of an entry's key. */
  static Id id(Page leaf, int index, int offset) {
    return new Id(
        leaf.keyNumber(index, offset, Long.BYTES),
        leaf.keyNumber(index, offset + Long.BYTES, Long.BYTES));
  }
}
