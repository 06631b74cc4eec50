package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory copy of a group's flush locks and tombstones. It mirrors the stored records, so it
 * includes slots that are migrating in or out.
 */
public final class FlushTable {
  private final IntPredicate owned;
  private final NavigableMap<byte[], FlushLock> locks = new TreeMap<>(Arrays::compareUnsigned);
  private final Map<Integer, Tombstone> tombstones = new HashMap<>();

  private final BitSet slotsWithTombstone = new BitSet();
  private final PendingTombstones pending = new PendingTombstones();
  private final ReplicatedState state;

  /**
   * The slot at which the sweep goes on. If it began at the lowest one, each new flush would send
   * it back to the slots that it has already emptied.
   */
  private int sweepSlot;

  private boolean hasUnsavedChanges;

  FlushTable(ReplicatedState state, IntPredicate owned) {
    this.state = state;
    this.owned = owned;
  }

  /** Reads the group's record, and empties the rest of the table for the caller to fill. */
  void load() {
    locks.clear();
    tombstones.clear();
    slotsWithTombstone.clear();
    pending.clear();
    sweepSlot = 0;
    hasUnsavedChanges = false;
    byte[] stored = state.get(KeyCodec.FLUSHES);
    if (stored != null && stored.length > 0) {
      RecordReader reader = new RecordReader(stored, RecordFormat.VERSION);
      sweepSlot = reader.readInt();
      pending.readFrom(reader);
    }
  }

  /** Encodes what belongs to no slot. The result is empty in a group that has had no flush. */
  public byte[] groupRecord() {
    RecordWriter writer = new RecordWriter(0);
    if (sweepSlot != 0 || !pending.isEmpty()) {
      pending.writeTo(writer.writeByte(RecordFormat.VERSION).writeNumber(sweepSlot));
    }
    return writer.toArray();
  }

  /** Stages the group's record if it has changed. Each commit calls this. */
  public void save() {
    if (hasUnsavedChanges) {
      hasUnsavedChanges = false;
      state.stagedWrites().put(KeyCodec.FLUSHES, groupRecord());
    }
  }

  /** Returns whether the stored group's record agrees with this table, as after every commit. */
  public boolean isSaved() {
    byte[] stored = state.get(KeyCodec.FLUSHES);
    return Arrays.equals(stored == null ? new byte[0] : stored, groupRecord());
  }

  public PendingTombstones pending() {
    return pending;
  }

  /** Hides the database's keys in these slots. The caller must update the key counters. */
  public void addPending(int database, BitSet slots) {
    pending.add(database, slots);
    hasUnsavedChanges |= !slots.isEmpty();
  }

  /** Returns the tombstone that the caller must store in place of the slot's pending one. */
  public Tombstone takePending(int slot, long revision) {
    Tombstone merged = pending.addTo(storedTombstone(slot), slot, revision);
    pending.remove(slot);
    hasUnsavedChanges = true;
    return merged;
  }

  void replaceLock(byte[] recordKey, @Nullable FlushLock after) {
    locks.compute(recordKey, (_, _) -> after);
  }

  void replaceTombstone(int slot, @Nullable Tombstone after) {
    tombstones.compute(slot, (_, _) -> after);
    slotsWithTombstone.set(slot, after != null);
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
    return !tombstones.isEmpty() || !pending.isEmpty();
  }

  /** Returns the slot's tombstone, in which a pending flush covers every revision. */
  public Tombstone tombstone(int slot) {
    return hasTombstones()
        ? pending.addTo(storedTombstone(slot), slot, Long.MAX_VALUE)
        : Tombstone.NONE;
  }

  Tombstone storedTombstone(int slot) {
    return tombstones.getOrDefault(slot, Tombstone.NONE);
  }

  /** Returns a new set of the slots that have a stored or pending tombstone. */
  public BitSet unsweptSlots() {
    BitSet slots = pending.slots();
    slots.or(slotsWithTombstone);
    return slots;
  }

  public int sweepSlot() {
    return sweepSlot;
  }

  public void setSweepSlot(int slot) {
    sweepSlot = slot;
    hasUnsavedChanges = true;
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
