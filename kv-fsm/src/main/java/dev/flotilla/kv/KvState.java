package dev.flotilla.kv;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Status;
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
  private final DeferredExpiry deferred = new DeferredExpiry(this);
  private OwnedSlots slotTable = OwnedSlots.NONE;
  private byte[] slotTableRecord = OwnedSlots.NONE.encode();
  private Transfers transfers = Transfers.NONE;
  private @Nullable Exporter exporter;
  private long requests;
  private final SlotSampler sampler = new SlotSampler();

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
    byte[] moves = get(KeyCodec.TRANSFERS);
    transfers = moves == null ? Transfers.NONE : Transfers.decode(moves);
    exporter = null; // it has not seen how the records changed
    deferred.load();
  }

  @Override
  protected void replaced(byte[] key, byte @Nullable [] after, long digestChange) {
    if (exporter != null) {
      exporter.replaced(new SlotRecord(key, after), digestChange);
    }
  }

  /** Call when a move has written or deleted the slot's revision or one of its sessions. */
  void forgetCached(int slot) {
    slotRevisions[slot] = NOT_LOADED;
    sessions.reset(slot);
  }

  @Override
  protected byte @Nullable [] session(byte[] key) {
    return sessions.add(key) ? null : get(key);
  }

  /**
   * Replaces a data record, and updates the counts and the ordered key index.
   *
   * @return the change of the digest
   */
  long replaceDataRecord(byte[] key, @Nullable DataRecord before, byte @Nullable [] after) {
    long change = replace(key, before == null ? null : before.bytes(), after);
    if (before == null && after != null) {
      staged().putNew(KeyCodec.ordered(key), EMPTY);
    } else if (before != null && after == null) {
      staged().delete(KeyCodec.ordered(key));
    }
    if (before != null) {
      count(-1, -KeyCodec.userKeyBytes(key) - before.valueBytes());
    }
    if (after != null) {
      count(1, KeyCodec.userKeyBytes(key) + DataRecord.parse(after).valueBytes());
    }
    return change;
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

  /** Whether clients may read and write the slot. */
  boolean serves(int slot) {
    return slotTable.owns(slot) && !transfers.pauses(slot);
  }

  /** The answer for a slot that is not served. */
  Status refusal(int slot) {
    return transfers.pauses(slot) ? Status.STATUS_SLOT_MOVING : Status.STATUS_WRONG_SHARD;
  }

  Transfers transfers() {
    return transfers;
  }

  void setTransfers(Transfers changed) {
    transfers = changed;
    staged().put(KeyCodec.TRANSFERS, changed.encode());
  }

  DeferredExpiry deferred() {
    return deferred;
  }

  @Nullable Exporter exporter() {
    return exporter;
  }

  void setExporter(@Nullable Exporter running) {
    exporter = running;
  }

  /** Counts a client's request, so that a move can tell whether it competes with clients. */
  void countRequest() {
    requests++;
  }

  /** The same for a request for one key. */
  void countRequest(int slot) {
    countRequest();
    sampler.count(slot);
  }

  SlotSampler sampler() {
    return sampler;
  }

  long requests() {
    return requests;
  }

  @Override
  protected byte[] groupRecord() {
    // Before its first move, a group has the same hash in every version.
    return transfers.any()
        ? new RecordWriter(0).writeBytes(slotTableRecord).writeBytes(transfers.encode()).toArray()
        : slotTableRecord;
  }

  KvStats stats() {
    return new KvStats(
        applied(), keys(), keyBytes(), clockMillis(), slotTable.epoch(), slotTable.ownedCount());
  }
}
