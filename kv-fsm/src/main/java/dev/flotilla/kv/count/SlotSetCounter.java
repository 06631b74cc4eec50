package dev.flotilla.kv.count;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.FlushTable;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys of each Redis database in a set of slots while writes continue, like an online
 * index build: a scan counts the existing keys in steps, and a write is counted only if the scan
 * has passed its key.
 */
final class SlotSetCounter {
  // The budget of a scan step is measured in reads of one small record.
  private static final int SEEK_COST = 8;
  private static final int BYTES_PER_UNIT = 1 << 10;

  private final BitSet slots;
  private final DatabaseTotals totals = new DatabaseTotals();

  /** The first record key that the scan has not passed; null once the scan is complete. */
  private byte @Nullable [] cursor;

  private int budget;

  /** Creates a counter for the given slots. The caller must not modify the set afterwards. */
  SlotSetCounter(BitSet slots) {
    this.slots = slots;
    cursor = firstKeyFrom(0);
  }

  boolean hasSlots(BitSet others) {
    return slots.equals(others);
  }

  boolean isComplete() {
    return cursor == null;
  }

  /** Completes the scan of slots that are known to be empty. */
  void skipScan() {
    cursor = null;
  }

  DatabaseTotals totals() {
    return totals;
  }

  /** Returns whether the totals include the record with this key. */
  boolean covers(byte[] key) {
    return slots.get(KeyCodec.slotOf(key))
        && (cursor == null || Arrays.compareUnsigned(key, cursor) < 0);
  }

  /** Counts a write by the key's own expiry time, regardless of expiring hash fields. */
  void replace(int database, byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    if (!covers(key)) {
      return;
    }
    if (before != null) {
      totals.add(-1, database, before.keyExpiryMillis());
    }
    if (after != null) {
      totals.add(1, database, after.keyExpiryMillis());
    }
  }

  /**
   * Scans about this many further records, and returns whether the scan is complete. Every write
   * that was passed to {@link #replace} must already be stored in {@code engine}.
   */
  boolean advance(KvEngine engine, FlushTable flushes, int records) {
    if (!isComplete()) {
      budget = records;
      engine.scanSeries(() -> scan(engine, flushes));
    }
    return isComplete();
  }

  private void scan(KvEngine engine, FlushTable flushes) {
    for (byte[] from = cursor; from != null && budget > 0; from = cursor) {
      int slot = KeyCodec.slotOf(from);
      // The visitor moves the cursor back if the budget runs out within this slot.
      cursor = firstKeyFrom(slot + 1);
      engine.scan(
          from, KeyCodec.dataKey(slot, Databases.END), (key, value) -> visit(key, value, flushes));
      budget -= SEEK_COST;
    }
  }

  private boolean visit(byte[] key, byte[] value, FlushTable flushes) {
    if (budget <= 0) {
      cursor = key;
      return false;
    }
    budget -= 1 + value.length / BYTES_PER_UNIT;
    int database = Databases.of(key);
    DataRecord record = DataRecord.parse(value);
    if (database != Databases.NONE && !flushes.isFlushed(key, record)) {
      totals.add(1, database, record.keyExpiryMillis());
    }
    return true;
  }

  private byte @Nullable [] firstKeyFrom(int fromSlot) {
    int slot = slots.nextSetBit(fromSlot);
    return slot < 0 ? null : KeyCodec.dataKey(slot, Databases.START);
  }

  void writeTo(RecordWriter writer) {
    if (cursor == null) {
      writer.writeNumber(0);
    } else {
      writer.writeNumber(cursor.length).writeBytes(cursor);
    }
    totals.writeTo(writer);
  }

  void readFrom(RecordReader reader) {
    byte[] stored = reader.readBytes();
    cursor = stored.length == 0 ? null : stored;
    totals.readFrom(reader);
  }
}
