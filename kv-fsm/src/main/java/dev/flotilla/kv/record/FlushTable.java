package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.range.KeyInterval;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory copy of a group's flush locks and tombstones. It mirrors the stored records, so it
 * includes slots that are migrating in or out.
 */
public final class FlushTable {
  private final IntPredicate owned;
  private final NavigableMap<byte[], FlushLock> locks = new TreeMap<>(Arrays::compareUnsigned);
  private final Map<Integer, Tombstone> tombstones = new HashMap<>();

  /** The slots by their tombstone's creation time. One flush adds thousands in one log entry. */
  private final NavigableMap<Long, BitSet> slotsByAge = new TreeMap<>();

  FlushTable(IntPredicate owned) {
    this.owned = owned;
  }

  void clear() {
    locks.clear();
    tombstones.clear();
    slotsByAge.clear();
  }

  void replaceLock(byte[] recordKey, @Nullable FlushLock after) {
    locks.compute(recordKey, (_, _) -> after);
  }

  void replaceTombstone(int slot, @Nullable Tombstone after) {
    Tombstone before = tombstones.remove(slot);
    if (before != null) {
      BitSet sameAge = Objects.requireNonNull(slotsByAge.get(before.createdAtMillis()));
      sameAge.clear(slot);
      if (sameAge.isEmpty()) {
        slotsByAge.remove(before.createdAtMillis());
      }
    }
    if (after != null) {
      tombstones.put(slot, after);
      slotsByAge.computeIfAbsent(after.createdAtMillis(), _ -> new BitSet()).set(slot);
    }
  }

  public @Nullable FlushLock lock(byte[] recordKey) {
    return locks.get(recordKey);
  }

  public int lockCount() {
    return locks.size();
  }

  /**
   * Returns the oldest lock on any of the databases, or null. A lock that a move has copied here
   * with its slot belongs to the source group, and does not count.
   */
  public Map.@Nullable Entry<byte[], FlushLock> oldestLock(int databases) {
    return locks.entrySet().stream()
        .filter(lock -> (lock.getValue().databases() & databases) != 0)
        .filter(lock -> owned.test(KeyCodec.slotOf(lock.getKey())))
        .min(Comparator.comparingLong(lock -> lock.getValue().number()))
        .orElse(null);
  }

  public boolean isLocked() {
    return oldestLock(Databases.ALL) != null;
  }

  /** Returns the oldest lock on the key's database, as a lock with a pending write, or null. */
  public @Nullable KeyLock findLock(ByteString key) {
    return locks.isEmpty()
        ? null
        : findLock(key, Databases.bit(Databases.of(KeyCodec.dataKey(key))));
  }

  /** Returns the oldest lock on any key of the range, as a lock on its start, or null. */
  public @Nullable KeyLock findLock(KeyInterval range) {
    return locks.isEmpty() ? null : findLock(range.start(), Databases.overlapping(range));
  }

  private @Nullable KeyLock findLock(ByteString key, int databases) {
    Map.Entry<byte[], FlushLock> held = oldestLock(databases);
    if (held == null) {
      return null;
    }
    SlotLock lock =
        SlotLock.newBuilder()
            .setSlot(KeyCodec.slotOf(held.getKey()))
            .setNumber(held.getValue().number())
            .build();
    return new KeyLock(key, KeyCodec.attemptOf(held.getKey()), lock, /* writes= */ true, 0);
  }

  public boolean hasTombstones() {
    return !tombstones.isEmpty();
  }

  public Tombstone tombstone(int slot) {
    return tombstones.isEmpty() ? Tombstone.NONE : tombstones.getOrDefault(slot, Tombstone.NONE);
  }

  /**
   * Returns the slots that have a tombstone, the oldest first. In plain slot order, each new flush
   * would send the sweep back to the slots that it has already emptied.
   */
  public IntStream slotsByAge() {
    return slotsByAge.values().stream().flatMapToInt(BitSet::stream);
  }

  /** Returns whether the key's slot may store flushed records of the key's database. */
  public boolean mayBeFlushed(byte[] key) {
    return hasTombstones() && tombstone(KeyCodec.slotOf(key)).revision(Databases.of(key)) != 0;
  }

  /** Returns whether a flush has deleted the stored record. */
  public boolean isFlushed(byte[] key, DataRecord record) {
    return tombstone(KeyCodec.slotOf(key)).covers(key, record);
  }
}
