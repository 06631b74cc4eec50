package dev.flotilla.kv;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.slot.Slots;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The state of slots and their keys. {@link StateAudit} verifies digest and counts. */
final class KvState extends ReplicatedState {
  private static final long NOT_LOADED = -1;
  private static final byte[] EMPTY = new byte[0];

  private final long[] slotRevisions = new long[Slots.COUNT];
  private final ChangeHistory history;
  private final SessionFilter sessions = new SessionFilter(this);
  private OwnedSlots slotTable = OwnedSlots.NONE;
  private byte[] slotTableRecord = OwnedSlots.NONE.encode();

  KvState(KvEngine engine, int historyBytes) {
    super(engine);
    history = new ChangeHistory(historyBytes);
    load();
  }

  @Override
  public void load() {
    Arrays.fill(slotRevisions, NOT_LOADED);
    super.load();
    sessions.reset();
    history.reset(applied().index());
    byte[] table = get(KeyCodec.SLOT_TABLE);
    slotTable = table == null ? OwnedSlots.NONE : OwnedSlots.decode(table);
    slotTableRecord = slotTable.encode();
  }

  @Override
  protected byte @Nullable [] session(byte[] key) {
    return sessions.add(key) ? null : get(key);
  }

  /** Replaces a data record, and updates the counts and the ordered key index. */
  void replaceDataRecord(byte[] key, @Nullable DataRecord before, byte @Nullable [] after) {
    replace(key, before == null ? null : before.bytes(), after);
    if (before == null && after != null) {
      staged().put(KeyCodec.ordered(key), EMPTY);
    } else if (before != null && after == null) {
      staged().delete(KeyCodec.ordered(key));
    }
    if (before != null) {
      count(-1, -KeyCodec.userKeyBytes(key) - before.valueBytes());
    }
    if (after != null) {
      count(1, KeyCodec.userKeyBytes(key) + DataRecord.parse(after).valueBytes());
    }
  }

  /** Increments and returns the slot's revision. */
  long nextRevision(int slot) {
    return nextRevision(slot, 0);
  }

  /** Increments the slot's revision to at least {@code min}, and returns it. */
  long nextRevision(int slot, long min) {
    byte[] key = KeyCodec.slot(slot);
    long current = slotRevisions[slot];
    if (current == NOT_LOADED) {
      byte[] record = get(key);
      current = record == null ? 0 : RecordFormat.slotRevision(record);
    }
    long next = Math.max(current + 1, min);
    replace(
        key, current == 0 ? null : RecordFormat.slotRecord(current), RecordFormat.slotRecord(next));
    slotRevisions[slot] = next;
    return next;
  }

  ChangeHistory history() {
    return history;
  }

  OwnedSlots slotTable() {
    return slotTable;
  }

  void assign(OwnedSlots table) {
    slotTable = table;
    slotTableRecord = table.encode();
    staged().put(KeyCodec.SLOT_TABLE, slotTableRecord);
  }

  @Override
  protected byte[] groupRecord() {
    return slotTableRecord;
  }

  KvStats stats() {
    return new KvStats(
        applied(), keys(), keyBytes(), clockMillis(), slotTable.epoch(), slotTable.ownedCount());
  }
}
