package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.common.slot.Slots;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The marks of a group, by which Redis's WATCH notices that an absent key was created and deleted
 * again. The table mirrors the stored records.
 *
 * <p>An absent key has no revision. All that is known without a mark is that the key will not be
 * created before its slot's next revision, and every write in the slot raises that number. A mark
 * keeps the number until the key is created. A mark that expires or is evicted thus only makes a
 * condition fail that could have held. The same is true if two keys share a mark, because a mark is
 * stored under a hash of its key.
 */
public final class MarkTable {
  /** How long a mark lasts after the last WATCH, at least. */
  private static final long MIN_LIFE_MILLIS = 600_000;

  /** How often a key that is watched again and again needs its mark renewed. */
  private static final long RENEWAL_MILLIS = 60_000;

  /** A limit by slots keeps a node's marks from growing with the number of its groups. */
  private static final int MARKS_PER_SLOT = 8;

  /** The limit of a group that has few slots. */
  static final int MIN_LIMIT = 4_096;

  /** How many of the oldest marks are considered for eviction, which skips those that move. */
  private static final int MAX_CANDIDATES = 64;

  private static final int HASH_BITS = 49;

  /** The id has the slot in its upper bits, and the key's hash in the others. */
  private record Mark(long id, MarkRecord record) {
    int slot() {
      return (int) (id >>> HASH_BITS);
    }
  }

  private final BitSet markedSlots = new BitSet(Slots.COUNT);
  private final NavigableMap<Long, Mark> byId = new TreeMap<>();
  private final NavigableSet<Mark> oldestFirst =
      new TreeSet<>(
          Comparator.<Mark>comparingLong(mark -> mark.record.expiresAtMillis())
              .thenComparingLong(Mark::id));

  void clear() {
    markedSlots.clear();
    byId.clear();
    oldestFirst.clear();
  }

  void replace(byte[] recordKey, @Nullable MarkRecord after) {
    long id = KeyCodec.markIdOf(recordKey);
    Mark before = byId.remove(id);
    if (before != null) {
      oldestFirst.remove(before);
    }
    if (after != null) {
      Mark mark = new Mark(id, after);
      byId.put(id, mark);
      oldestFirst.add(mark);
    }
    int slot = KeyCodec.slotOf(recordKey);
    var first = byId.ceilingEntry((long) slot << HASH_BITS);
    markedSlots.set(slot, first != null && first.getValue().slot() == slot);
  }

  private static long idOf(int slot, ByteString key) {
    return (long) slot << HASH_BITS | KeyHash.of(key) >>> (Long.SIZE - HASH_BITS);
  }

  private @Nullable Mark find(int slot, ByteString key) {
    return markedSlots.get(slot) ? byId.get(idOf(slot, key)) : null;
  }

  /** Returns the earliest revision since which an absent key is known not to have been created. */
  public long absentSince(int slot, ByteString key, long nextRevision) {
    Mark mark = find(slot, key);
    return mark == null ? nextRevision : mark.record.absentSince();
  }

  public boolean contains(int slot, ByteString key) {
    return find(slot, key) != null;
  }

  /** Returns whether the key has a mark that needs no renewal. */
  public boolean isFresh(int slot, ByteString key, long nowMillis) {
    Mark mark = find(slot, key);
    return mark != null && mark.record.expiresAtMillis() - nowMillis > MIN_LIFE_MILLIS;
  }

  /** Stores or renews the mark of an absent key. */
  public void put(RecordStore store, int slot, ByteString key, long nextRevision, long nowMillis) {
    Mark old = find(slot, key);
    store.replace(
        KeyCodec.mark(slot, idOf(slot, key)),
        old == null ? null : old.record,
        new MarkRecord(
            absentSince(slot, key, nextRevision), nowMillis + MIN_LIFE_MILLIS + RENEWAL_MILLIS));
  }

  /**
   * Evicts the oldest marks if the table is full, and returns whether there is room for another.
   * Moves may have filled it beyond its limit, so it evicts up to two for each new mark.
   */
  public boolean makeRoom(RecordStore store, int ownedSlots, IntPredicate serves) {
    if (byId.size() < Math.max(MIN_LIMIT, MARKS_PER_SLOT * ownedSlots)) {
      return true;
    }
    List<Mark> evicted =
        oldestFirst.stream()
            .limit(MAX_CANDIDATES)
            .filter(mark -> serves.test(mark.slot()))
            .limit(2)
            .toList();
    evicted.forEach(mark -> remove(store, mark));
    return !evicted.isEmpty();
  }

  /** Removes the mark of a key that is created. In a slot without marks, this is a bit test. */
  public void onCreated(RecordStore store, byte[] dataKey) {
    int slot = KeyCodec.slotOf(dataKey);
    if (markedSlots.get(slot)) {
      remove(store, find(slot, KeyCodec.userKey(dataKey)));
    }
  }

  void expire(RecordStore store, byte[] recordKey) {
    remove(store, byId.get(KeyCodec.markIdOf(recordKey)));
  }

  public void removeAll(RecordStore store) {
    List.copyOf(byId.values()).forEach(mark -> remove(store, mark));
  }

  private static void remove(RecordStore store, @Nullable Mark mark) {
    if (mark != null) {
      store.replace(KeyCodec.mark(mark.slot(), mark.id), mark.record, null);
    }
  }
}
