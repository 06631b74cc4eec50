package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.Arrays;
import java.util.BitSet;

/**
 * The slots that have not changed since a flush, and whose {@link Tombstone} is not stored yet. All
 * their keys in the flushed databases count as deleted. A flush only sets these bits, because
 * writing thousands of tombstones in one log entry would stall the group.
 */
public final class PendingTombstones {
  private final BitSet[] byDatabase = new BitSet[Databases.COUNT];
  private final BitSet slots = new BitSet();

  PendingTombstones() {
    Arrays.setAll(byDatabase, _ -> new BitSet());
  }

  void add(int database, BitSet flushed) {
    byDatabase[database].or(flushed);
    slots.or(flushed);
  }

  void remove(int slot) {
    slots.clear(slot);
    for (BitSet flushed : byDatabase) {
      flushed.clear(slot);
    }
  }

  void clear() {
    slots.clear();
    Arrays.stream(byDatabase).forEach(BitSet::clear);
  }

  boolean isEmpty() {
    return slots.isEmpty();
  }

  public BitSet slots() {
    return (BitSet) slots.clone();
  }

  /** Returns the {@linkplain Databases#bit mask} of the slot's flushed databases. */
  public int databases(int slot) {
    int databases = 0;
    if (slots.get(slot)) {
      for (int database = 0; database < Databases.COUNT; database++) {
        databases |= byDatabase[database].get(slot) ? Databases.bit(database) : 0;
      }
    }
    return databases;
  }

  /** Returns whether the key counts as deleted, whatever its record says. */
  public boolean covers(byte[] key) {
    return !isEmpty() && (databases(KeyCodec.slotOf(key)) & Databases.bit(Databases.of(key))) != 0;
  }

  /** Returns the slot's revision. The flush of each database is a change, unless it was unused. */
  public long revision(int slot, long storedRevision) {
    return storedRevision == 0 ? 0 : storedRevision + Integer.bitCount(databases(slot));
  }

  /** Returns the slot's stored tombstone together with its pending one, at the given revision. */
  public Tombstone addTo(Tombstone stored, int slot, long revision) {
    return slots.get(slot) ? stored.withFlush(databases(slot), revision) : stored;
  }

  void writeTo(RecordWriter writer) {
    for (BitSet flushed : byDatabase) {
      byte[] bitmap = flushed.toByteArray();
      writer.writeNumber(bitmap.length).writeBytes(bitmap);
    }
  }

  void readFrom(RecordReader reader) {
    for (int database = 0; database < Databases.COUNT; database++) {
      add(database, BitSet.valueOf(reader.readBytes()));
    }
  }
}
