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

/**
 * The consumers of one consumer group of a stream, stored in the stream's B+trees. Pending entries
 * refer to a consumer by number, because names may be long.
 */
public final class GroupConsumers {
  public static final long NEVER = -1;

  /**
   * A consumer, with the time of its last attempt to read or claim entries (seen), and the time
   * when it last became the owner of an entry (active), or {@link #NEVER}.
   */
  public record Consumer(ByteString name, long number, long seenAtMillis, long activeAtMillis) {
    public Consumer withTimes(long seen, long active) {
      return new Consumer(name, number, seen, active);
    }
  }

  private final StreamGroups trees;

  private final long group;
  private final Map<Long, ByteString> nameCache = new HashMap<>();

  GroupConsumers(StreamGroups trees, long group) {
    this.trees = trees;
    this.group = group;
  }

  public long count() {
    return trees.consumers.firstRankOf(group + 1) - trees.consumers.firstRankOf(group);
  }

  public @Nullable Consumer find(ByteString name) {
    return trees.consumers.get(key(name.toByteArray(), group));
  }

  /** Returns all consumers, ordered by name. */
  public List<Consumer> all() {
    return after(null, Long.MAX_VALUE);
  }

  /** Returns up to {@code count} consumers by name, after {@code name} unless that is null. */
  public List<Consumer> after(@Nullable ByteString name, long count) {
    long from =
        name == null
            ? trees.consumers.firstRankOf(group)
            : trees.consumers.countBelow(key(name.toByteArray(), group), /* orEqual= */ true);
    return trees.consumers.range(from, trees.consumers.firstRankOf(group + 1), count);
  }

  /** Returns a consumer's name, or an empty string if its page is not loaded yet. */
  public ByteString nameOf(long number) {
    return nameCache.computeIfAbsent(
        number,
        _ -> {
          ByteString name = trees.consumerNames.get(key(group, number));
          if (name == null && !trees.store.hasMissingPages()) {
            throw CommandError.unreadableData();
          }
          return name == null ? ByteString.EMPTY : name;
        });
  }

  /** Creates a consumer with an unused name. Throws {@link LimitExceeded} if it is too long. */
  public Consumer create(ByteString name, long nowMillis) {
    Consumer consumer = new Consumer(name, trees.allocateNumber(name), nowMillis, NEVER);
    trees.consumerNames.put(key(group, consumer.number), name.toByteArray());
    update(consumer);
    return consumer;
  }

  public void update(Consumer consumer) {
    ByteBuffer times = ByteBuffer.allocate(2 * Long.BYTES);
    times.putLong(consumer.seenAtMillis).putLong(consumer.activeAtMillis);
    trees.consumers.put(
        key(consumer.name.toByteArray(), group), key(times.array(), consumer.number));
  }

  /** Removes a consumer with its pending entries, and returns the number of those entries. */
  public long remove(Consumer consumer) {
    trees.consumers.remove(key(consumer.name.toByteArray(), group));
    trees.consumerNames.remove(key(group, consumer.number));
    return new PendingEntries(trees, group).removeAllOf(consumer);
  }

  static Consumer decodeConsumer(Page leaf, int index) {
    ByteBuffer value = leaf.value(index).asReadOnlyByteBuffer();
    return new Consumer(
        leaf.keyFrom(index, KeyedTree.NUMBER_BYTES),
        StreamGroups.readGroupOrConsumerNumber(value),
        value.getLong(),
        value.getLong());
  }
}
