package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.LimitExceeded;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The consumer groups of a stream, in its further trees. They are saved with the stream. */
public final class StreamGroups {
  /** Of the name of a group or a consumer. */
  public static final int MAX_NAME_BYTES = 4096;

  /** What a group has read, if nobody can count it. */
  public static final long UNKNOWN = -1;

  /** How much of a destroyed group goes at once, and how much with each later write. */
  private static final long REMOVED_AT_ONCE = 20_000;

  private static final long REMOVED_LATER = 2_000;

  /** Names seldom change, so they leave the root early. */
  private static final int NAMES_IN_ROOT_BYTES = 256;

  /**
   * @param number with which the keys of its consumers and pending entries begin
   * @param lastId it has been given the entries up to this one
   * @param entriesRead how many of the entries ever added lie up to there, or {@link #UNKNOWN}
   */
  public record Group(ByteString name, long number, Id lastId, long entriesRead) {
    public Group at(Id id, long read) {
      return new Group(name, number, id, read);
    }
  }

  final PageStore store;
  final KeyedTree<Consumer> consumers;
  final KeyedTree<ByteString> names;
  final KeyedTree<Pending> pending;
  final KeyedTree<Id> owned;

  private final KeyedTree<Group> groups;
  private final KeyedTree<Long> destroyed;

  StreamGroups(PageStore store) {
    this.store = store;
    store.root.addFurtherTrees();
    groups = new KeyedTree<>(new Tree(store, 1), StreamGroups::group);
    consumers = new KeyedTree<>(new Tree(store, 2), GroupConsumers::consumer);
    names = new KeyedTree<>(new Tree(store, 3, NAMES_IN_ROOT_BYTES), Page::value);
    pending = new KeyedTree<>(new Tree(store, 4), PendingEntries::pending);
    owned =
        new KeyedTree<>(
            new Tree(store, 5),
            (leaf, index) -> TreeStream.id(leaf, index, 2 * KeyedTree.NUMBER_BYTES));
    destroyed =
        new KeyedTree<>(
            new Tree(store, 6), (leaf, index) -> leaf.keyNumber(index, 0, KeyedTree.NUMBER_BYTES));
  }

  public long count() {
    return groups.size();
  }

  public @Nullable Group find(ByteString name) {
    return groups.get(name.toByteArray());
  }

  /** By name. */
  public List<Group> all() {
    return groups.range(0, count(), Long.MAX_VALUE);
  }

  /**
   * The group with the next higher name.
   *
   * @param name null for the first
   */
  public @Nullable Group after(@Nullable ByteString name) {
    long rank = name == null ? 0 : groups.countBelow(name.toByteArray(), true);
    return groups.range(rank, count(), 1).stream().findFirst().orElse(null);
  }

  /**
   * @param name that no group has
   * @throws LimitExceeded if the name is too long
   */
  public Group create(ByteString name, Id lastId, long entriesRead) {
    Group group = new Group(name, numberFor(name), lastId, entriesRead);
    update(group);
    return group;
  }

  public void update(Group group) {
    ByteBuffer rest = ByteBuffer.allocate(3 * Long.BYTES);
    rest.put(TreeStream.key(group.lastId)).putLong(group.entriesRead);
    groups.put(group.name.toByteArray(), KeyedTree.key(rest.array(), group.number));
  }

  /**
   * The group is gone at once. One write cannot remove millions of pending entries, so later ones
   * {@linkplain #tidy remove} the rest.
   */
  public void destroy(Group group) {
    groups.remove(group.name.toByteArray());
    if (!removeContent(group.number, REMOVED_AT_ONCE)) {
      destroyed.put(KeyedTree.key(group.number), PageBytes.NONE);
    }
  }

  /** Removes some of what destroyed groups have left. */
  void tidy() {
    for (long number : destroyed.range(0, destroyed.size(), 1)) {
      if (removeContent(number, REMOVED_LATER)) {
        destroyed.remove(KeyedTree.key(number));
      }
    }
  }

  /** Tells whether nothing is left. */
  private boolean removeContent(long number, long most) {
    long left = most;
    for (KeyedTree<?> tree : List.of(pending, owned, consumers, names)) {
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

  long numberFor(ByteString name) {
    if (name.size() > MAX_NAME_BYTES) {
      throw new LimitExceeded(
          "ERR the name of a group or a consumer may have at most " + MAX_NAME_BYTES + " bytes");
    }
    return store.root.takeNumber();
  }

  private static Group group(Page leaf, int index) {
    ByteBuffer value = leaf.value(index).asReadOnlyByteBuffer();
    return new Group(
        leaf.key(index), number(value), new Id(value.getLong(), value.getLong()), value.getLong());
  }

  static long number(ByteBuffer value) {
    return (value.get() & 0xffL) << Integer.SIZE | Integer.toUnsignedLong(value.getInt());
  }
}
