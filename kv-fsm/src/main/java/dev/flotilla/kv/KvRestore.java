package dev.flotilla.kv;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.intent.IntentResolution;
import dev.flotilla.kv.move.MoveState;
import dev.flotilla.kv.move.MoveStates;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.FenceRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.LockTable;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.RecordValue;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.StateDigest;
import dev.flotilla.kv.txn.ParticipantSteps;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;

/**
 * Builds the initial state of a restored group from the slots of the backed-up groups. Keys keep
 * their revisions, client sessions are preserved, and no move is in progress afterwards. Marks are
 * dropped, because the creation of a watched key may be among the lost writes. The locks and commit
 * decisions of two-phase commits remain until {@link #endTransactions} is called.
 *
 * @param origin the log position of the new state. Its index also becomes the value of every slot's
 *     revision counter, so it must exceed every revision that the slots ever had
 * @param slots the slots that the new group owns
 * @param ttlShiftMillis the time added to the expiry of every key that had not expired
 * @param lastMoveId the highest move id whose steps the group rejects as outdated, or 0 for none
 */
public record KvRestore(
    AppliedPosition origin,
    long epoch,
    KvSettings settings,
    List<SlotRange> slots,
    long ttlShiftMillis,
    long lastMoveId) {
  private static final byte[] EMPTY = new byte[0];

  /** The numbers of locked keys whose transactions had committed, and had not. */
  public record ResolvedLocks(int applied, int dropped) {}

  /**
   * Returns whether the old group's files can be reused, which requires that it has exactly the new
   * group's slots and that no expiry is shifted.
   */
  public boolean canReuse(KvCopy old) {
    BitSet wanted = new BitSet();
    slots.forEach(range -> wanted.set(range.from(), range.to()));
    return ttlShiftMillis == 0 && old.ownedSlots().equals(wanted) && old.hasNoUnfinishedMove();
  }

  /** Converts the state of an old group in place. Requires {@link #canReuse}. */
  public void reuse(KvEngine engine) {
    KvState state = new KvState(engine, 0);
    RecordStore records = state.openRecords(new ExpiryIndex(state));
    records.marks().removeAll(records);
    finish(state);
  }

  /**
   * Copies the records of the group's slots into an empty engine.
   *
   * @param source returns the old group that has a slot's records, or empty if the slot starts
   *     without records
   * @param progress receives the bytes of keys and values copied since the previous call
   */
  public void build(KvEngine engine, IntFunction<Optional<KvCopy>> source, LongConsumer progress) {
    KvState state = new KvState(engine, 0);
    BulkWriter writer = new BulkWriter(engine);
    Map<KvCopy, BitSet> copied = new LinkedHashMap<>();
    for (SlotRange range : slots) {
      for (int slot = range.from(); slot < range.to(); slot++) {
        Optional<KvCopy> found = source.apply(slot);
        if (found.isEmpty()) {
          continue;
        }
        KvCopy old = found.get();
        copied.computeIfAbsent(old, _ -> new BitSet()).set(slot);
        // The clock must not be behind the old group's, or a key read as expired would reappear.
        state.advanceClock(old.clockMillis());
        long bytesBefore = state.keyAndValueBytes();
        old.scanSlot(slot, (key, value) -> copy(key, value, old.clockMillis(), state, writer));
        progress.accept(state.keyAndValueBytes() - bytesBefore);
      }
    }
    copied.forEach((old, taken) ->
        old.scanPreparedLocks(
            taken, (key, value) -> copy(key, value, old.clockMillis(), state, writer)));
    writer.finish();
    finish(state);
  }

  /**
   * Applies the locked writes of the transactions that had committed at the backup's cut, drops all
   * other locks and all decisions, and fences off attempts that began earlier. Call this method
   * after {@link #build} or {@link #reuse}, and only from the feature level of release 0.4 on,
   * which introduced two-phase commits.
   */
  public ResolvedLocks endTransactions(KvEngine engine, CutDecisions cut) {
    KvState state = new KvState(engine, 0);
    RecordStore records = state.openRecords(new ExpiryIndex(state));
    ParticipantSteps steps = new ParticipantSteps(new KeyValues(state, records), records);
    state.splitPrepared(_ -> true);
    new RangeSteps(state, records).endAll();
    endFlushes(state, records, cut);
    int lockedKeys = state.locks().lockedKeys();
    int applied = 0;
    for (LockTable.Locks held : List.copyOf(state.locks().locks().values())) {

      boolean commits = cut.isCommitted(KeyCodec.attemptOf(held.recordKey()), held.lock());
      int before = state.locks().lockedKeys();
      // A header stands for all write intents that a large, multi-step transaction has in one slot.
      if (!held.isIntentHeader()) {
        LockRecord locks = Objects.requireNonNull(records.lockRecord(held.recordKey()));
        steps.resolveLocks(held.recordKey(), locks, commits);
      } else {
        resolveIntents(state, records, held, commits);
      }
      applied += commits ? before - state.locks().lockedKeys() : 0;
      state.commit(origin);
    }
    new TreeMap<>(state.locks().decisions())
        .forEach((key, decision) -> records.replace(key, decision, null));
    // Keep the ballot of each slot's fence, and also reject commits whose locks predate the
    // restore.
    state
        .slotTable()
        .forEachOwned(slot ->
            records.setFence(slot, new FenceRecord(records.fence(slot).ballot(), origin.index())));
    state.commit(origin);
    return new ResolvedLocks(applied, lockedKeys - applied);
  }

  /** Applies the committed flushes, drops all flush locks, and removes all flushed records. */
  private void endFlushes(KvState state, RecordStore records, CutDecisions cut) {
    FlushSteps flushes = new FlushSteps(state, records);
    for (byte[] key : List.copyOf(state.locks().locks().keySet())) {
      var _ = flushes.unlock(key);
    }
    for (int database : Databases.inMask(Databases.ALL)) {
      BitSet flushed = new BitSet();
      state
          .slotTable()
          .forEachOwned(slot ->
              flushed.set(slot, (cut.flushedDatabases(slot) & Databases.bit(database)) != 0));
      records.flushes().addPending(database, flushed);
    }
    if (records.flushes().hasTombstones()) {
      state.databaseCounters().recount();
    }
    while (flushes.sweep()) {
      state.commit(origin);
    }
  }

  /** Applies or drops the write intents of a large transaction in one slot. */
  private void resolveIntents(
      KvState state, RecordStore records, LockTable.Locks header, boolean commits) {
    Resolve resolve =
        Resolve.newBuilder()
            .setAttempt(KeyCodec.attemptOf(header.recordKey()))
            // Resolve applies the writes only if it names the lock's number (its id), so 0 rolls
            // back.
            .addLocks(commits ? header.lock() : header.lock().toBuilder().setNumber(0).build())
            .build();
    // Each run resolves some intents, and returns the number of slots that it has finished.
    while (IntentResolution.run(new KeyValues(state, records), records, resolve) == 0) {
      state.commit(origin);
    }
  }

  private void copy(
      byte[] key, byte[] stored, long oldClockMillis, KvState state, BulkWriter writer) {
    if (KeyCodec.isMark(key)) {
      return;
    }
    RecordKind kind = RecordKind.of(key);
    RecordValue value = kind.restore(stored, oldClockMillis, ttlShiftMillis);
    updateCountersAndIndexes(key, value, state, writer::putIndexEntry);
    writer.put(key, value.bytes());
  }

  /**
   * Updates the counters and the state digest for a record that is written directly to the engine.
   * The record's index entries, and a large record's summary, are passed to {@code index}.
   */
  static void updateCountersAndIndexes(
      byte[] key, RecordValue value, KvState state, BiConsumer<byte[], byte[]> index) {
    RecordKind kind = RecordKind.of(key);
    state.adjustCounts(kind.countedKeys(), kind.countedBytes(key, value));
    if (value instanceof DataRecord record) {
      state.databaseCounters().beforeReplace(key, null, record);
    }
    if (kind.hidesKeys()) {
      state.databaseCounters().recount(); // This state does not know which records are hidden.
    }
    kind.forEachIndexKey(key, value, indexKey -> index.accept(indexKey, EMPTY));
    state.summaries().add(key, value, index);
    state.addToDigest(StateDigest.change(key, null, value.bytes()));
  }

  void finish(KvState state) {
    OwnedSlots table = OwnedSlots.of(epoch, settings, slots);
    table.forEachOwned(slot -> state.raiseRevision(slot, origin.index()));
    state.assign(table);
    state.setSlotMigrations(new MoveStates(MoveState.done(lastMoveId), MoveState.done(lastMoveId)));
    state.commit(origin);
  }
}
