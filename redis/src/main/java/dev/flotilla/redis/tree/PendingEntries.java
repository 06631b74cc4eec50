package dev.flotilla.redis.tree;

import static dev.flotilla.redis.tree.KeyedTree.NUMBER_BYTES;
import static dev.flotilla.redis.tree.KeyedTree.key;

import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The pending entries list (PEL) of one consumer group: the stream entries that have been delivered
 * but not acknowledged. Two B+trees, which the stream's groups share, index them by (group number,
 * ID) and by (group number, consumer number, ID). ID ranges include both ends.
 */
public final class PendingEntries {
  /** A pending entry, with the number of the consumer that owns it. */
  public record Pending(Id id, long consumer, long deliveredAtMillis, long deliveries) {}

  private final StreamGroups trees;
  private final long group;

  PendingEntries(StreamGroups trees, long group) {
    this.trees = trees;
    this.group = group;
  }

  public long count() {
    return trees.pending.firstRankOf(group + 1) - trees.pending.firstRankOf(group);
  }

  public long countOf(Consumer consumer) {
    return trees.pendingByConsumer.firstRankOf(group, consumer.number() + 1)
        - trees.pendingByConsumer.firstRankOf(group, consumer.number());
  }

  public @Nullable Pending get(Id id) {
    return trees.pending.get(keyOf(id));
  }

  /** Returns the greatest pending ID, or null if there is none. */
  public @Nullable Id last() {
    long end = trees.pending.firstRankOf(group + 1);
    long from = Math.max(trees.pending.firstRankOf(group), end - 1);
    return trees.pending.range(from, end, 1).stream().map(Pending::id).findFirst().orElse(null);
  }

  public List<Pending> between(Id first, Id last, long count) {
    return trees.pending.range(
        trees.pending.countBelow(keyOf(first), /* orEqual= */ false),
        trees.pending.countBelow(keyOf(last), /* orEqual= */ true),
        count);
  }

  /**
   * Returns up to {@code count} of one consumer's pending entries in an ID range. An ID from the
   * consumer's index that is absent from the other index means a missing page, or else damage.
   */
  public List<Pending> between(Id first, Id last, long count, Consumer owner) {
    List<Pending> found = new ArrayList<>();
    for (Id id : idsOf(owner, first, last, count)) {
      Pending entry = get(id);
      if (entry != null) {
        found.add(entry);
      } else if (!trees.store.hasMissingPages()) {
        throw CommandError.unreadableData();
      }
    }
    return found;
  }

  private List<Id> idsOf(Consumer owner, Id first, Id last, long count) {
    return trees.pendingByConsumer.range(
        trees.pendingByConsumer.countBelow(keyOf(owner.number(), first), /* orEqual= */ false),
        trees.pendingByConsumer.countBelow(keyOf(owner.number(), last), /* orEqual= */ true),
        count);
  }

  /** Prefetches the pages into which the consumer's entries after this ID will be inserted. */
  public void prefetch(Consumer consumer, Id id) {
    var _ = get(id);
    var _ = trees.pendingByConsumer.get(keyOf(consumer.number(), id));
  }

  /** Adds or updates an entry, possibly changing its owner. Returns whether the entry is new. */
  public boolean put(Pending entry) {
    Pending old = trees.pending.put(keyOf(entry.id), encodeValue(entry));
    if (old == null || old.consumer != entry.consumer) {
      if (old != null) {
        trees.pendingByConsumer.remove(keyOf(old.consumer, entry.id));
      }
      trees.pendingByConsumer.put(keyOf(entry.consumer, entry.id), PageBytes.EMPTY);
    }
    return old == null;
  }

  /** Removes an entry, and returns whether it was pending. */
  public boolean remove(Id id) {
    Pending old = trees.pending.remove(keyOf(id));
    if (old != null) {
      trees.pendingByConsumer.remove(keyOf(old.consumer, id));
    }
    return old != null;
  }

  long removeAllOf(Consumer owner) {
    long count = countOf(owner);
    if (count > 0 && count == count()) {
      // This consumer owns all pending entries, so range removals suffice. They skip reading the
      // leaves, and so can handle the large backlog of a sole consumer that never acknowledges.
      trees.pending.removeFirst(group, count);
      trees.pendingByConsumer.removeFirst(group, count);
    } else {
      idsOf(owner, Id.MIN, Id.MAX, count).forEach(this::remove);
    }
    return count;
  }

  private byte[] keyOf(Id id) {
    return key(TreeStream.key(id), group);
  }

  private byte[] keyOf(long consumer, Id id) {
    return key(TreeStream.key(id), group, consumer);
  }

  private static byte[] encodeValue(Pending entry) {
    int width = Long.BYTES - Long.numberOfLeadingZeros(entry.deliveries | 1) / Byte.SIZE;
    byte[] rest = new byte[Long.BYTES + width];
    PageBytes.putFixed(rest, 0, Long.BYTES, entry.deliveredAtMillis);
    PageBytes.putFixed(rest, Long.BYTES, width, entry.deliveries);
    // The value uses the key encoding: the consumer's number, followed by the other bytes.
    return key(rest, entry.consumer);
  }

  static Pending decodePending(Page leaf, int index) {
    byte[] value = leaf.value(index).toByteArray();
    int rest = NUMBER_BYTES + Long.BYTES;
    return new Pending(
        TreeStream.id(leaf, index, NUMBER_BYTES),
        PageBytes.getFixed(value, 0, NUMBER_BYTES),
        PageBytes.longAt(value, NUMBER_BYTES),
        PageBytes.getFixed(value, rest, value.length - rest));
  }
}
