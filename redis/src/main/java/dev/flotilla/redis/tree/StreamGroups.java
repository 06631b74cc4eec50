package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.LimitExceeded;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of a stream. Their state is kept in six auxiliary B+trees under the stream's
 * key, which are saved together with the stream.
 */
public final class StreamGroups {
  /** The maximum size of a group or consumer name. */
  public static final int MAX_NAME_BYTES = 4096;

  /** The value of a group's entries-read counter when it cannot be determined. */
  public static final long UNKNOWN = -1;

  /** The maximum number of a group's tree entries that {@link #destroy} removes immediately. */
  private static final long MAX_REMOVED_ON_DESTROY = 20_000;

  /** The maximum number of a destroyed group's tree entries that each later write removes. */
  private static final long MAX_REMOVED_PER_WRITE = 2_000;

  /**
   * The size above which consumer names move from the root record into separate pages. It is low,
   * because every write replicates the whole root record, and names rarely change.
   */
  private static final int NAMES_IN_ROOT_BYTES = 256;

  /**
   * A consumer group.
   *
   * @param number prefixes the tree keys of the group's consumers and pending entries
   * @param lastId the ID of the last entry delivered to the group
   * @param entriesRead how many entries were ever added up to {@code lastId}, or {@link #UNKNOWN}
   */
  public record Group(ByteString name, long number, Id lastId, long entriesRead) {
    public Group withPosition(Id id, long read) {
      return new Group(name, number, id, read);
    }
  }

  final PageStore store;
  final KeyedTree<Consumer> consumers;
  final KeyedTree<ByteString> consumerNames;
  final KeyedTree<Pending> pending;
  final KeyedTree<Id> pendingByConsumer;

  private final KeyedTree<Group> groups;

  /** The numbers of the destroyed groups whose tree entries have not all been removed yet. */
  private final KeyedTree<Long> destroyed;

  StreamGroups(PageStore store) {
    this.store = store;
    store.root.addAuxiliaryTrees();
    groups = new KeyedTree<>(new Tree(store, 1), StreamGroups::decodeGroup);
    consumers = new KeyedTree<>(new Tree(store, 2), GroupConsumers::decodeConsumer);
    consumerNames = new KeyedTree<>(new Tree(store, 3, NAMES_IN_ROOT_BYTES), Page::value);
    pending = new KeyedTree<>(new Tree(store, 4), PendingEntries::decodePending);
    pendingByConsumer =
        new KeyedTree<>(
            new Tree(store, 5),
            (leaf, index) -> TreeStream.id(leaf, index, 2 * KeyedTree.NUMBER_BYTES));
    destroyed =
        new KeyedTree<>(
            new Tree(store, 6),
            (leaf, index) -> leaf.numberInKey(index, 0, KeyedTree.NUMBER_BYTES));
  }

  public long count() {
    return groups.size();
  }

  public @Nullable Group find(ByteString name) {
    return groups.get(name.toByteArray());
  }

  /** Returns all groups, ordered by name. */
  public List<Group> all() {
    return groups.range(0, count(), Long.MAX_VALUE);
  }

  /** Returns the group after {@code name}, or the first if that is null, or null if none. */
  public @Nullable Group after(@Nullable ByteString name) {
    long rank = name == null ? 0 : groups.countBelow(name.toByteArray(), /* orEqual= */ true);
    return groups.range(rank, count(), 1).stream().findFirst().orElse(null);
  }

  /** Creates a group with an unused name. Throws {@link LimitExceeded} if it is too long. */
  public Group create(ByteString name, Id lastId, long entriesRead) {
    Group group = new Group(name, allocateNumber(name), lastId, entriesRead);
    update(group);
    return group;
  }

  public void update(Group group) {
    ByteBuffer rest = ByteBuffer.allocate(3 * Long.BYTES);
    rest.put(TreeStream.key(group.lastId)).putLong(group.entriesRead);
    groups.put(group.name.toByteArray(), KeyedTree.key(rest.array(), group.number));
  }

  /**
   * Destroys a group, which disappears immediately. A single write cannot remove millions of
   * pending entries, so later writes {@linkplain #purgeDestroyed remove} the rest.
   */
  public void destroy(Group group) {
    groups.remove(group.name.toByteArray());
    if (!removeContent(group.number, MAX_REMOVED_ON_DESTROY)) {
      destroyed.put(KeyedTree.key(group.number), PageBytes.EMPTY);
    }
  }

  /** Removes some of the leftover tree entries of destroyed groups. */
  void purgeDestroyed() {
    for (long number : destroyed.range(0, destroyed.size(), 1)) {
      if (removeContent(number, MAX_REMOVED_PER_WRITE)) {
        destroyed.remove(KeyedTree.key(number));
      }
    }
  }

  /** Removes up to {@code maxEntries} of a group's entries, and returns true if none can remain. */
  private boolean removeContent(long number, long maxEntries) {
    long left = maxEntries;
    for (KeyedTree<?> tree : List.of(pending, pendingByConsumer, consumers, consumerNames)) {
      left -= left > 0 ? tree.removeFirst(number, left) : 0;
    }
    return left > 0;
  }

  public GroupConsumers consumers(Group group) {
    return new GroupConsumers(this, group.number);
  }

  public PendingEntries pending(Group group) {
    return new PendingEntries(this, group.number);
  }

  long allocateNumber(ByteString name) {
    if (name.size() > MAX_NAME_BYTES) {
      throw new LimitExceeded(
          "ERR the name of a group or a consumer may have at most " + MAX_NAME_BYTES + " bytes");
    }
    return store.root.allocateNumber();
  }

  private static Group decodeGroup(Page leaf, int index) {
    ByteBuffer value = leaf.value(index).asReadOnlyByteBuffer();
    return new Group(
        leaf.key(index),
        readGroupOrConsumerNumber(value),
        new Id(value.getLong(), value.getLong()),
        value.getLong());
  }

  /** Decodes the five-byte identifier of a group or a consumer. */
  static long readGroupOrConsumerNumber(ByteBuffer value) {
    return (value.get() & 0xffL) << Integer.SIZE | Integer.toUnsignedLong(value.getInt());
  }
}
