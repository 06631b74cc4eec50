package dev.flotilla.kv;

import dev.flotilla.kv.count.DatabaseCounters;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MovableState;
import dev.flotilla.kv.quota.QuotaGroup;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.kv.record.DueKeyIndex;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockTable;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.Summaries;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.kv.txn.Claims;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import dev.flotilla.slot.Slots;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of slots and their keys. {@link StateAudit} verifies digest and counts. */
final class KvState extends MovableState implements QuotaGroup {
  private static final long NOT_LOADED = -1;

  private final long[] slotRevisions = new long[Slots.COUNT];
  private final ChangeHistory history;
  private final SessionFilter sessions = new SessionFilter(this);
  private final LockTable locks = new LockTable(this);
  private final Summaries summaries = new Summaries(this);
  private final DueKeyIndex dueKeys = new DueKeyIndex(this);
  private final RecentWatches watches = new RecentWatches();
  private final ResolveThrottle resolveThrottle = new ResolveThrottle();
  private final Claims claims = new Claims();
  private final DatabaseCounters counters;
  private final Journal journal;
  private final QuotaLedger quotas;
  private OwnedSlots slotTable = OwnedSlots.NONE;
  private byte[] slotTableRecord = OwnedSlots.NONE.encode();
  private long requests;
  private final SlotSampler sampler = new SlotSampler();

  KvState(KvEngine engine, int historyBytes) {
    this(engine, historyBytes, Journal.MAX_CHANGES, new LargeValues(0));
  }

  KvState(KvEngine engine, int historyBytes, int journalChanges, LargeValues largeValues) {
    super(engine);
    counters = new DatabaseCounters(engine, this);
    journal = new Journal(journalChanges);
    history = new ChangeHistory(historyBytes, largeValues);
    quotas = new QuotaLedger(this, this, historyBytes);
    load();
  }

  @Override
  public void load() {
    Arrays.fill(slotRevisions, NOT_LOADED);
    super.load();
    journal.stop();
    summaries.load();
    dueKeys.load();
    sessions.reset();
    locks.load();
    history.reset(applied().index());
    byte[] table = get(KeyCodec.SLOT_TABLE);
    slotTable = table == null ? OwnedSlots.NONE : OwnedSlots.decode(table);
    slotTableRecord = slotTable.encode();
    quotas.load();
  }

  @Override
  protected void loadHeaderExtension(RecordReader header) {
    counters.load(header);
  }

  @Override
  protected void writeHeaderExtension(RecordWriter header) {
    counters.writeTo(header);
  }

  @Override
  protected void committing() {
    summaries.seal();
  }

  @Override
  protected void forgetCached(int slot) {
    slotRevisions[slot] = NOT_LOADED;
    sessions.reset(slot);
  }

  @Override
  protected byte @Nullable [] session(byte[] key) {
    return sessions.add(key) ? null : get(key);
  }

  /** The slot's revision; 0 before its first write. */
  @Override
  public long revision(int slot) {
    if (slotRevisions[slot] == NOT_LOADED) {
      byte[] record = get(KeyCodec.slot(slot));
      slotRevisions[slot] = record == null ? 0 : RecordFormat.slotRevision(record);
    }
    return slotRevisions[slot];
  }

  /** Increments the slot's revision to at least {@code min}. */
  void raiseRevision(int slot, long min) {
    long current = revision(slot);
    long next = Math.max(current + 1, min);
    replace(
        KeyCodec.slot(slot),
        current == 0 ? null : RecordFormat.slotRecord(current),
        RecordFormat.slotRecord(next));
    slotRevisions[slot] = next;
  }

  LockTable locks() {
    return locks;
  }

  Summaries summaries() {
    return summaries;
  }

  DueKeyIndex dueKeys() {
    return dueKeys;
  }

  DatabaseCounters counters() {
    return counters;
  }

  Claims claims() {
    return claims;
  }

  QuotaLedger quotas() {
    return quotas;
  }

  /** Gives access to the records. Whoever changes the state makes one, and keeps it. */
  RecordStore openRecords(ExpiryIndex expiry) {
    expiry.setListener(counters.due());
    SessionTable table = new SessionTable(this, expiry, () -> slotTable.settings());
    return new RecordStore(
        this,
        expiry,
        table,
        locks,
        summaries,
        quotas.andThen(counters).andThen(dueKeys),
        history::expire,
        journal);
  }

  ResolveThrottle resolveThrottle() {
    return resolveThrottle;
  }

  RecentWatches watches() {
    return watches;
  }

  Journal journal() {
    return journal;
  }

  ChangeHistory history() {
    return history;
  }

  OwnedSlots slotTable() {
    return slotTable;
  }

  /** Another group may change the keys of a slot that this one does not serve. */
  @Override
  protected void servedSlotsChanged() {
    journal.stop();
  }

  void assign(OwnedSlots table) {
    quotas.reassign(slotTable::owns, table::owns);
    servedSlotsChanged();
    store(table);
  }

  void enableBackgroundExpiry() {
    store(slotTable.withBackgroundExpiry());
  }

  private void store(OwnedSlots table) {
    slotTable = table;
    slotTableRecord = table.encode();
    staged().put(KeyCodec.SLOT_TABLE, slotTableRecord);
  }

  /** Whether clients may read and write the slot. */
  @Override
  public boolean serves(int slot) {
    return slotTable.owns(slot) && !transfers().pauses(slot);
  }

  /** The answer for a slot that is not served. */
  Status refusal(int slot) {
    return transfers().pauses(slot) ? Status.STATUS_SLOT_MOVING : Status.STATUS_WRONG_SHARD;
  }

  @Override
  public long epoch() {
    return slotTable.epoch();
  }

  @Override
  public boolean owns(int slot) {
    return slotTable.owns(slot);
  }

  @Override
  protected byte[] ownedBitmap() {
    return slotTable.toBitmap();
  }

  @Override
  protected void acquire(BitSet slots, MovedIn arrival) {
    assign(slotTable.with(slots, arrival.getEpoch()));
    history.mark(arrival);
  }

  @Override
  protected void release(BitSet slots, long moveEpoch) {
    assign(slotTable.without(slots, moveEpoch));
  }

  @Override
  protected long entryIndex() {
    return history.index();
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

  /** The same for reads that a balancer's cache has served. Any thread may call it. */
  void countCachedReads(int count, List<Integer> sampledSlots) {
    sampler.countAll(count, sampledSlots);
  }

  SlotSampler sampler() {
    return sampler;
  }

  @Override
  protected long requests() {
    return requests + sampler.reported();
  }

  @Override
  protected byte[] groupRecord() {
    // Before its first move and its first quota, a group has the same hash in every version.
    RecordWriter writer = new RecordWriter(0).writeBytes(slotTableRecord);
    if (transfers().any()) {
      writer.writeBytes(transfers().encode());
    }
    return writer.writeBytes(quotas.rulesRecord()).toArray();
  }

  KvStats stats() {
    return new KvStats(
        applied(),
        keys(),
        keyBytes(),
        clockMillis(),
        slotTable.epoch(),
        slotTable.ownedCount(),
        locks.lockedKeys(),
        locks.decisions().size(),
        locks.oldestMillis(slotTable::owns));
  }
}
