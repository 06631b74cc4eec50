package dev.flotilla.kv;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.count.DatabaseCounters;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MovableState;
import dev.flotilla.kv.quota.QuotaGroup;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.DueKeyIndex;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.LockTable;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.RecordSummaries;
import dev.flotilla.kv.record.Tombstone;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.kv.txn.ReservationTable;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of one replica of a key-value group: the slots that it owns, their records, and the
 * indexes and in-memory tables around them. The counts and the digest, a hash of all records, are
 * maintained incrementally and verified by {@link StateAudit}.
 */
final class KvState extends MovableState implements QuotaGroup {
  private static final long NOT_LOADED = -1;

  private final long[] slotRevisions = new long[Slots.COUNT];

  /** How far each slot's revision is above the stored one, which only prepared records say. */
  private final byte[] unstoredRevisions = new byte[Slots.COUNT];

  private final ChangeHistory watchHistory;
  private final LargeValues largeValues;

  private final SessionFilter sessionFilter;

  private final LockTable locks = new LockTable(this, this::owns);
  private final RecordSummaries summaries = new RecordSummaries(this);
  private final DueKeyIndex fieldExpiryIndex = new DueKeyIndex(this);
  private final RecentWatches watches = new RecentWatches();

  private final ReservationTable reservations;
  private final NameSnapshots nameSnapshots = new NameSnapshots(this);
  private final DatabaseCounters databaseCounters;
  private final InvalidationLog invalidationLog;
  private final QuotaLedger quotas;
  private final PinTable pins;
  private OwnedSlots slotTable = OwnedSlots.NONE;
  private byte[] slotTableRecord = OwnedSlots.NONE.encode();
  private @Nullable RecordStore records;

  private final SlotSampler slotSampler = new SlotSampler();

  KvState(KvEngine engine, int historyBytes) {
    this(
        engine,
        KvMemory.withHistory(historyBytes, InvalidationLog.MAX_CHANGES),
        KvMemory.Shared.alone());
  }

  KvState(KvEngine engine, KvMemory memory, KvMemory.Shared shared) {
    super(engine);
    sessionFilter = new SessionFilter(this, memory.sessionFilterBits());
    reservations = new ReservationTable(shared.tryReserveBytes(), shared.releaseBytes());
    databaseCounters = new DatabaseCounters(engine, this, locks.flushes());
    invalidationLog = new InvalidationLog(memory.invalidations());
    watchHistory = new ChangeHistory(memory.historyBytes(), shared.largeValues(), this::get);
    largeValues = shared.largeValues();
    pins = new PinTable(engine, this);
    quotas = new QuotaLedger(this, this, memory.accessTimeBytes());
    load();
  }

  @Override
  public void load() {
    Arrays.fill(slotRevisions, NOT_LOADED);
    super.load();
    invalidationLog.stop();
    nameSnapshots.clear();
    summaries.load();
    fieldExpiryIndex.load();
    sessionFilter.reset();
    locks.load();
    loadUnstoredRevisions();
    watchHistory.reset(applied().index());
    byte[] table = get(KeyCodec.SLOT_TABLE);
    slotTable = table == null ? OwnedSlots.NONE : OwnedSlots.decode(table);
    slotTableRecord = slotTable.encode();
    quotas.load();
  }

  private void loadUnstoredRevisions() {
    Arrays.fill(unstoredRevisions, (byte) 0);
    for (LockTable.Prepared prepared : locks.prepared()) {
      for (KeyLock key : prepared.locks()) {
        int slot = key.lock().getSlot();
        long unstored = key.lock().getNumber() - storedRevision(slot);
        unstoredRevisions[slot] = (byte) Math.max(unstoredRevisions[slot], unstored);
      }
    }
  }

  @Override
  protected void loadHeaderExtension(RecordReader header) {
    databaseCounters.load(header);
  }

  @Override
  protected void writeHeaderExtension(RecordWriter header) {
    databaseCounters.writeTo(header);
  }

  @Override
  protected void onCommit() {
    summaries.saveDigest();
    locks.flushes().save();
  }

  @Override
  protected void invalidateCaches(int slot) {
    slotRevisions[slot] = NOT_LOADED;
    sessionFilter.reset(slot);
  }

  @Override
  protected void invalidateKeyCounts() {
    databaseCounters.recount();
  }

  @Override
  public SweepMode sweepMode() {
    return slotTable.sweepMode();
  }

  @Override
  public int flushedDatabases(int slot) {
    return locks.flushes().tombstone(slot).databases();
  }

  @Override
  protected byte @Nullable [] session(byte[] key) {
    return sessionFilter.add(key) ? null : get(key);
  }

  /** Returns the counter from which the slot's writes take their revisions, initially 0. */
  @Override
  public long revision(int slot) {
    return locks.flushes().pending().revision(slot, revisionBeforeFlush(slot));
  }

  private long revisionBeforeFlush(int slot) {
    return storedRevision(slot) + unstoredRevisions[slot];
  }

  int unstoredRevisions(int slot) {
    return unstoredRevisions[slot];
  }

  private long storedRevision(int slot) {
    if (slotRevisions[slot] == NOT_LOADED) {
      byte[] record = get(KeyCodec.slotRevisionKey(slot));
      slotRevisions[slot] = record == null ? 0 : RecordFormat.slotRevision(record);
    }
    return slotRevisions[slot];
  }

  boolean isRevisionLoaded(int slot) {
    return slotRevisions[slot] != NOT_LOADED;
  }

  /** Increments the slot's revision to at least {@code min}. */
  void raiseRevision(int slot, long min) {
    storePendingTombstone(slot);
    setRevision(slot, Math.max(revisionBeforeFlush(slot) + 1, min));
  }

  /** See {@link dev.flotilla.kv.txn.TxnGroup#takeLockNumber}. */
  long takeLockNumber(int slot) {
    storePendingTombstone(slot);
    if (unstoredRevisions[slot] == Byte.MAX_VALUE) {
      storeRevision(slot);
    }
    unstoredRevisions[slot]++;
    return revision(slot);
  }

  private void storeRevision(int slot) {
    if (unstoredRevisions[slot] > 0) {
      setRevision(slot, revisionBeforeFlush(slot));
    }
  }

  void storeInSlots(Attempt attempt, Map<Integer, LockRecord> bySlot) {
    bySlot.forEach((slot, inSlot) -> {
      storeRevision(slot);
      Objects.requireNonNull(records).replace(KeyCodec.locks(slot, attempt), null, inSlot);
    });
  }

  @Override
  protected void splitPrepared(IntPredicate slots) {
    for (LockTable.Prepared each : locks.prepared()) {
      if (each.locks().stream().anyMatch(key -> slots.test(key.lock().getSlot()))) {
        storeInSlots(each.attempt(), Objects.requireNonNull(records).takePrepared(each.attempt()));
      }
    }
  }

  @Override
  protected void storePendingTombstone(int slot) {
    if (locks.flushes().pending().databases(slot) == 0) {
      return;
    }
    long revision = revision(slot);
    Tombstone tombstone = locks.flushes().takePending(slot, Math.max(1, revision));
    // A slot that was never written has nothing to hide.
    if (revision != 0) {
      setRevision(slot, revision);
      Objects.requireNonNull(records).setTombstone(slot, tombstone);
    }
  }

  private void setRevision(int slot, long next) {
    long current = storedRevision(slot);
    replace(
        KeyCodec.slotRevisionKey(slot),
        current == 0 ? null : RecordFormat.slotRecord(current),
        RecordFormat.slotRecord(next));
    slotRevisions[slot] = next;
    unstoredRevisions[slot] = 0;
  }

  LockTable locks() {
    return locks;
  }

  RecordSummaries summaries() {
    return summaries;
  }

  /** Returns the index of Redis hashes by the time at which they have expired fields to remove. */
  DueKeyIndex fieldExpiryIndex() {
    return fieldExpiryIndex;
  }

  /** Returns the key counts of the Redis databases, which are stored at the end of the header. */
  DatabaseCounters databaseCounters() {
    return databaseCounters;
  }

  ReservationTable reservations() {
    return reservations;
  }

  PinTable pins() {
    return pins;
  }

  QuotaLedger quotas() {
    return quotas;
  }

  /**
   * Creates the store through which records are read and changed, which updates the counters and
   * indexes, and reports expired keys to watches. Call this method once, and keep the store.
   */
  RecordStore openRecords(ExpiryIndex expiry) {
    expiry.setListener(databaseCounters.dueKeyCounter());
    SessionTable table = new SessionTable(this, expiry, () -> slotTable.settings());
    records =
        new RecordStore(
            this,
            expiry,
            table,
            locks,
            summaries,
            quotas.andThen(databaseCounters).andThen(fieldExpiryIndex).andThen(nameSnapshots),
            watchHistory.pagedVersions,
            watchHistory::expire,
            (key, record) ->
                watchHistory.removeFlushed(
                    key,
                    locks.flushes().tombstone(KeyCodec.slotOf(key)).revision(Databases.of(key)),
                    record.type()),
            invalidationLog,
            this::storePendingTombstone);
    return records;
  }

  LargeValues largeValues() {
    return largeValues;
  }

  NameSnapshots nameSnapshots() {
    return nameSnapshots;
  }

  RecentWatches watches() {
    return watches;
  }

  InvalidationLog invalidationLog() {
    return invalidationLog;
  }

  ChangeHistory watchHistory() {
    return watchHistory;
  }

  OwnedSlots slotTable() {
    return slotTable;
  }

  /**
   * Clears the invalidation log, and stops recording until a balancer next reads it. The log would
   * be incomplete, because another group may change the keys of a slot that is not served here.
   */
  @Override
  protected void servedSlotsChanged() {
    nameSnapshots.clear();
    invalidationLog.stop();
  }

  void assign(OwnedSlots table) {
    splitPrepared(slot -> !table.owns(slot));
    locks.flushes().pending().slots().stream()
        .filter(slot -> !table.owns(slot))
        .forEach(this::storePendingTombstone);
    quotas.onOwnedSlotsChanged(slotTable::owns, table::owns);
    servedSlotsChanged();
    store(table);
  }

  void advanceSweepMode(SweepMode mode) {
    if (slotTable.sweepMode().isBefore(mode)) {
      store(slotTable.withAtLeast(mode));
    }
  }

  private void store(OwnedSlots table) {
    slotTable = table;
    slotTableRecord = table.encode();
    stagedWrites().put(KeyCodec.SLOT_TABLE, slotTableRecord);
  }

  /** Returns whether the group owns the slot, and the slot is not in handover. */
  @Override
  public boolean serves(int slot) {
    return slotTable.owns(slot) && !slotMigrations().isInHandover(slot);
  }

  /** Returns the error status for a request to a slot that this group does not serve. */
  Status notServedStatus(int slot) {
    return slotMigrations().isInHandover(slot)
        ? Status.STATUS_SLOT_MOVING
        : Status.STATUS_WRONG_SHARD;
  }

  @Override
  public long slotTableEpoch() {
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
  protected void acquireSlots(BitSet slots, MovedIn arrival) {
    assign(slotTable.with(slots, arrival.getEpoch()));
    watchHistory.recordSlotArrival(arrival);
  }

  @Override
  protected void releaseSlots(BitSet slots, long moveEpoch) {
    assign(slotTable.without(slots, moveEpoch));
  }

  @Override
  protected long entryIndex() {
    return watchHistory.index();
  }

  /** Samples the slot of a client's request, in order to find the busiest one. */
  void countRequest(int slot) {
    slotSampler.count(slot);
  }

  /** Counts reads that a balancer has served from its cache. May be called from any thread. */
  void countCachedReads(int count, List<Integer> sampledSlots) {
    slotSampler.countCachedReads(count, sampledSlots);
  }

  SlotSampler slotSampler() {
    return slotSampler;
  }

  /** Encodes the state that belongs to no key, for the state hash. */
  @Override
  protected byte[] groupMetadataRecord() {
    // Empty sections are omitted, so that a group that has never had a move, quota or flush has the
    // same state hash in every release.
    RecordWriter writer = new RecordWriter(0).writeBytes(slotTableRecord);
    if (slotMigrations().hasEverMoved()) {
      writer.writeBytes(slotMigrations().encode());
    }
    return writer
        .writeBytes(quotas.rulesRecord())
        .writeBytes(locks.flushes().groupRecord())
        .toArray();
  }

  KvStats stats() {
    return new KvStats(
        applied(),
        keys(),
        databaseCounters.unflushedKeys(),
        keyAndValueBytes(),
        clockMillis(),
        slotTable.epoch(),
        slotTable.ownedCount(),
        locks.lockedKeys(),
        locks.decisions().size(),
        locks.oldestMillis(slotTable::owns),
        locks.oldestOrdinaryMillis(slotTable::owns));
  }
}
