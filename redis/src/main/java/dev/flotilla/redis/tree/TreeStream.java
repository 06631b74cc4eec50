package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.List;

/** A stream: payloads by id, and a small header. */
public final class TreeStream extends StoredCollection<TreeStream.Item> {
  /** The most entries in one of the blocks that trimming with {@code ~} removes. */
  public static final int BLOCK_ENTRIES = 100;

  /** Both numbers are unsigned. */
  public record Id(long millis, long sequence) implements Comparable<Id> {
    public static final Id MIN = new Id(0, 0);
    public static final Id MAX = new Id(-1, -1);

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

  private static byte[] key(Id id) {
    byte[] key = new byte[2 * Long.BYTES];
    PageBytes.putFixed(key, 0, Long.BYTES, id.millis());
    PageBytes.putFixed(key, Long.BYTES, Long.BYTES, id.sequence());
    return key;
  }

  private static Item item(Page leaf, int index) {
    long millis = leaf.keyNumber(index, 0, Long.BYTES);
    long sequence = leaf.keyNumber(index, Long.BYTES, Long.BYTES);
    return new Item(new Id(millis, sequence), leaf.value(index));
  }
}
