package dev.flotilla.redis.tree;

import static dev.flotilla.redis.tree.KeyedTree.key;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.LimitExceeded;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The consumers of one group. Pending entries name them by number, because names may be long. */
public final class GroupConsumers {
  public static final long NEVER = -1;

  /**
   * @param seenAtMillis when it last tried to read or claim
   * @param activeAtMillis when an entry last became its own, or {@link #NEVER}
   */
  public record Consumer(ByteString name, long number, long seenAtMillis, long activeAtMillis) {
    public Consumer withTimes(long seen, long active) {
      return new Consumer(name, number, seen, active);
    }
  }

  private final StreamGroups trees;
  private final long group;
  private final Map<Long, ByteString> knownNames = new HashMap<>();

  GroupConsumers(StreamGroups trees, long group) {
    this.trees = trees;
    this.group = group;
  }

  public long count() {
    return trees.consumers.startOf(group + 1) - trees.consumers.startOf(group);
  }

  public @Nullable Consumer find(ByteString name) {
    return trees.consumers.get(key(name.toByteArray(), group));
  }

  /** By name. */
  public List<Consumer> all() {
    return after(null, Long.MAX_VALUE);
  }

  /**
   * @param name null to begin with the first
   */
  public List<Consumer> after(@Nullable ByteString name, long count) {
    long from =
        name == null
            ? trees.consumers.startOf(group)
            : trees.consumers.countBelow(key(name.toByteArray(), group), true);
    return trees.consumers.range(from, trees.consumers.startOf(group + 1), count);
  }

  /** Empty if it is not read yet. */
  public ByteString nameOf(long number) {
    return knownNames.computeIfAbsent(
        number,
        _ -> {
          ByteString name = trees.names.get(key(group, number));
          if (name == null && !trees.store.incomplete()) {
            throw CommandError.unreadable();
          }
          return name == null ? ByteString.EMPTY : name;
        });
  }

  /**
   * @param name that no consumer has
   * @throws LimitExceeded if the name is too long
   */
  public Consumer create(ByteString name, long nowMillis) {
    Consumer consumer = new Consumer(name, trees.numberFor(name), nowMillis, NEVER);
    trees.names.put(key(group, consumer.number), name.toByteArray());
    update(consumer);
    return consumer;
  }

  public void update(Consumer consumer) {
    ByteBuffer times = ByteBuffer.allocate(2 * Long.BYTES);
    times.putLong(consumer.seenAtMillis).putLong(consumer.activeAtMillis);
    trees.consumers.put(
        key(consumer.name.toByteArray(), group), key(times.array(), consumer.number));
  }

  /** Returns the number of its pending entries, which go with it. */
  public long remove(Consumer consumer) {
    trees.consumers.remove(key(consumer.name.toByteArray(), group));
    trees.names.remove(key(group, consumer.number));
    return new PendingEntries(trees, group).removeAllOf(consumer);
  }

  static Consumer consumer(Page leaf, int index) {
    ByteBuffer value = leaf.value(index).asReadOnlyByteBuffer();
    return new Consumer(
        leaf.keyFrom(index, KeyedTree.NUMBER_BYTES),
        StreamGroups.number(value),
        value.getLong(),
        value.getLong());
  }
}
