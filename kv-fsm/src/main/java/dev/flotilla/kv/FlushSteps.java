package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.FlushLock;
import dev.flotilla.kv.record.FlushTable;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.PendingTombstones;
import dev.flotilla.kv.record.RangeLockQueue;
import dev.flotilla.kv.record.RangeLockTable;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.Tombstone;
import dev.flotilla.kv.txn.StepChecks;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A group's side of FLUSHDB and FLUSHALL. A flush is a {@linkplain dev.flotilla.kv.txn two-phase
 * commit} over all groups, whose write is a range tombstone. Commit, Abort and Forget are those of
 * any transaction.
 *
 * <ol>
 *   <li><b>Prepare</b> stores a {@link FlushLock}, which acts like a pending write on every key of
 *       the databases. It succeeds once the older key locks are gone, and returns the group's
 *       slots. The coordinator commits only if all slots are covered.
 *   <li><b>Resolve</b> gives each slot a {@link Tombstone} with a new revision, and drops the lock.
 *       {@link RecordStore#data} hides the records up to that revision, and later writes get higher
 *       ones. The tombstone is {@linkplain PendingTombstones pending} until its slot changes, moves
 *       or is swept.
 *   <li><b>The sweep</b> removes the hidden records in the background, and then the tombstone.
 *       Watches get a key's deletion from the sweep, or just before the key is written again.
 * </ol>
 *
 * <p>The flush is atomic because all groups hold the lock at the commit point, and no key changes
 * between a group's Prepare and its Resolve. The group's slots do not change meanwhile either:
 * Prepare is refused during a handover, and the lock holds off the next one. A tombstone is a
 * record of its slot, so moves and restores carry it with the records that it hides. Flushes only
 * delete, so several may hold locks on one database.
 *
 * <p>Whatever reads records without {@link RecordStore#data} must apply {@link
 * FlushTable#isFlushed}: {@link SlotListing}, {@link KeySizes}, {@link KvCopy#scanKeys} and the key
 * counters. The indexes and the quotas' counts include hidden records, so their readers check for
 * tombstones too.
 */
final class FlushSteps {
  private static final int MAX_LOCKS = 1_024;

  /** A flush does not hold up a database for a key lock of this age, which may last much longer. */
  private static final long OLD_LOCK_MILLIS = 1_000;

  /** Up to this many keys of a database are listed, so that only their slots get a tombstone. */
  private static final int MAX_LISTED_KEYS = 1_024;

  /** The listing also ends at this many slots, because it holds up the group. */
  private static final int MAX_LISTED_SLOTS = 256;

  // The limits of a step of the sweep, which takes about two milliseconds.
  private static final int SWEEP_RECORDS = 128;
  private static final int SWEEP_BYTES = 256 << 10;
  private static final int RECORDS_PER_SEEK = 8;

  /**
   * The limit of a large flush's own step, which all replicas run at once and nothing paces. Its
   * deletes reveal the watchers that later steps wait for; see {@link RecentWatches}.
   */
  private static final int FIRST_SWEEP_RECORDS = 32;

  private final KvState state;
  private final RecordStore records;
  private final FlushTable table;

  private int recordsLeft;
  private long bytesLeft;

  FlushSteps(KvState state, RecordStore records) {
    this.state = state;
    this.records = records;
    this.table = records.flushes();
  }

  // ---- two-phase commit ----

  CommandResult prepare(PrepareFlush prepare) {
    int slot = prepare.getSlot();
    int databases = prepare.getDatabases();
    String problem = StepChecks.validate(prepare.getAttempt());
    if (problem != null || databases <= 0 || databases > Databases.ALL) {
      return StepChecks.invalid(problem != null ? problem : "there is no such database");
    }
    byte[] owned = state.ownedBitmap();
    CommandResult.Builder result = CommandResult.newBuilder().setEpoch(state.slotTableEpoch());
    if (slot < 0 || slot != BitSet.valueOf(owned).nextSetBit(0)) {
      return result.setStatus(Status.STATUS_WRONG_SHARD).build();
    }
    if (state.slotMigrations().hasSlotsInHandover()) {
      return result.setStatus(Status.STATUS_SLOT_MOVING).build();
    }
    byte[] key = KeyCodec.flushLock(slot, prepare.getAttempt());
    FlushLock lock = table.lock(key);
    KeyLock blocker = findKeyLock(lock == null ? databases : lock.databases());
    if (lock == null) {
      if (findRangeLock(databases) instanceof KeyLock range) {
        return result.setStatus(Status.STATUS_SLOT_MOVING).setLocked(range.toProto()).build();
      }
      if (blocker != null && isOld(blocker)) {
        return result.setStatus(Status.STATUS_SLOT_MOVING).setLocked(blocker.toProto()).build();
      }
      if (table.lockCount() >= MAX_LOCKS) {
        return result.setStatus(Status.STATUS_TOO_MANY_LOCKS).build();
      }
      state.raiseRevision(slot, 0);
      lock = new FlushLock(state.revision(slot), state.clockMillis(), databases);
      records.replace(key, null, lock);
    }
    if (blocker == null) {
      // The flush may be acknowledged before this group learns the decision. Resetting the caches
      // any earlier would not do, because a key can be cached while it has a read lock of its own.
      state.invalidationLog().stop();
    }
    return result
        .setStatus(blocker == null ? Status.STATUS_OK : Status.STATUS_IN_PROGRESS)
        .addLocks(SlotLock.newBuilder().setSlot(slot).setNumber(lock.number()))
        .setValue(ByteString.copyFrom(owned))
        .build();
  }

  /** Returns a lock or an intent on a key of the databases, or null if there is none. */
  private @Nullable KeyLock findKeyLock(int databases) {
    KeyInterval range =
        Integer.bitCount(databases) == 1
            ? KeyInterval.ofPrefix(Databases.prefix(Integer.numberOfTrailingZeros(databases)))
            : new KeyInterval(Databases.START, Databases.END);
    return state.locks().findAnyLock(range, _ -> true, state::owns);
  }

  private boolean isOld(KeyLock lock) {
    long now = state.clockMillis();
    return now - state.locks().takenAtMillis(lock).orElse(now) >= OLD_LOCK_MILLIS;
  }

  /** Returns a range lock in the databases, or null. The flush then has the next turn. */
  private @Nullable KeyLock findRangeLock(int databases) {
    List<KeyPattern> patterns =
        Arrays.stream(Databases.inMask(databases))
            .mapToObj(database -> KeyPatterns.of(Databases.prefix(database), ByteString.EMPTY))
            .toList();
    RangeLockTable.Held held = records.ranges().overlapping(patterns);
    if (held == null) {
      records.ranges().queue().remove(RangeLockQueue.Exclusive.FLUSH);
      return null;
    }
    records.ranges().queue().add(RangeLockQueue.Exclusive.FLUSH, patterns, state.clockMillis());
    return held.on(patterns.getFirst().getPrefix(), held.slot(), 0);
  }

  /** Ends the attempt's flush lock, if it has one in the slots, which the group must serve. */
  void resolve(Resolve resolve) {
    for (int i = 0; i < resolve.getLocksCount() && table.lockCount() > 0; i++) {
      SlotLock listed = resolve.getLocks(i);
      FlushLock lock = unlock(KeyCodec.flushLock(listed.getSlot(), resolve.getAttempt()));
      if (lock != null && lock.number() == listed.getNumber()) {
        flush(lock.databases());
      }
    }
  }

  /** Deletes the flush lock with this record key, and returns it, or null if there is none. */
  @Nullable FlushLock unlock(byte[] key) {
    FlushLock lock = table.lock(key);
    if (lock != null) {
      records.replace(key, lock, null);
      state.raiseRevision(KeyCodec.slotOf(key), 0);
    }
    return lock;
  }

  private void flush(int databases) {
    int withKeys = 0;
    boolean isLarge = false;
    boolean isRepeated = table.hasTombstones();
    for (int database : Databases.inMask(databases)) {
      BitSet slots = slotsWithKeys(database);
      withKeys |= slots.isEmpty() ? 0 : Databases.bit(database);
      isLarge |= slots.cardinality() >= MAX_LISTED_SLOTS;
      table.addPending(database, slots);
    }
    state.databaseCounters().onFlushed(databases);
    state.nameSnapshots().clear();
    state.watchHistory().beginFlush(databases);
    // A repeated flush takes a full step, because it has marked the swept slots again.
    sweepUpTo(isLarge && !isRepeated ? FIRST_SWEEP_RECORDS : SWEEP_RECORDS);
    if (table.hasTombstones()) {
      // Clients that cache keys cannot wait for the sweep's events.
      for (int database : Databases.inMask(withKeys)) {
        state.watchHistory().recordFlush(Databases.prefix(database));
      }
    }
  }

  /** Returns the owned slots that may have keys of the database. */
  private BitSet slotsWithKeys(int database) {
    Set<Integer> found = new TreeSet<>();
    KeyInterval keys = KeyInterval.ofPrefix(Databases.prefix(database));
    int[] listed = {0};
    state.scanWithinPrefix(
        KeyCodec.orderedIndexKey(keys.start()),
        KeyCodec.orderedIndexKey(Objects.requireNonNull(keys.end())),
        (key, _) -> {
          found.add(Slots.of(KeyCodec.userKeyOfIndexKey(key)));
          return ++listed[0] < MAX_LISTED_KEYS && found.size() < MAX_LISTED_SLOTS;
        });
    BitSet slots = BitSet.valueOf(state.ownedBitmap());
    if (listed[0] < MAX_LISTED_KEYS && found.size() < MAX_LISTED_SLOTS) {
      return found.stream().filter(slots::get).collect(BitSet::new, BitSet::set, BitSet::or);
    }
    return slots;
  }

  // ---- the sweep ----

  /** Returns the next step of the sweep, or empty if there is nothing to remove. */
  Optional<Wake> wake() {
    if (!hasWork()) {
      return Optional.empty();
    }
    long drainedAtMillis = state.watches().drainedAtMillis();
    // The index distinguishes the step from the previous one.
    Tick.Builder tick =
        Tick.newBuilder()
            .setAfterIndex(state.applied().index())
            .setSweepFlushed(true)
            .setPacedSweep(true);
    return Optional.of(
        new Wake(
            drainedAtMillis <= state.clockMillis() ? 0 : drainedAtMillis,
            Command.newBuilder().setTick(tick).build().toByteArray(),
            BackgroundKind.CLEANUP));
  }

  private boolean hasWork() {
    return table.hasTombstones() && !sweepableSlots().isEmpty();
  }

  /** Returns the slots with a tombstone, except those whose records a move controls. */
  private BitSet sweepableSlots() {
    BitSet slots = table.unsweptSlots();
    slots.andNot(state.slotMigrations().outgoing().slots());
    slots.andNot(state.slotMigrations().incoming().slots());
    return slots;
  }

  /** Removes a limited number of flushed records, and returns whether any may remain. */
  boolean sweep() {
    return sweepUpTo(SWEEP_RECORDS);
  }

  private boolean sweepUpTo(int maxRecords) {
    recordsLeft = maxRecords;
    bytesLeft = SWEEP_BYTES;
    List<SweptRange> ranges = new ArrayList<>();
    // A slot has few keys, so an iterator for each would cost more than their removal.
    state.stagedWrites().scanSeries(() -> scanNextSlots(ranges));
    long now = state.clockMillis();
    long messages = 0;
    for (SweptRange range : ranges) {
      state.storePendingTombstone(range.slot());
      range.flushed().forEach(found -> records.removeFlushed(found.getKey(), found.getValue()));
      Tombstone stored = table.tombstone(range.slot());
      if (stored.databases() != 0) {
        records.setTombstone(range.slot(), stored.sweptUntil(range.next()));
      }
      messages +=
          (long) range.flushed().size() * state.watches().watchMessagesPerDelete(range.keys(), now);
    }
    state.watches().recordMessages(messages, state.slotTable().ownedCount(), now);
    return hasWork();
  }

  /** The flushed records that a step has found in one slot, and the key at which it stopped. */
  private record SweptRange(
      int slot,
      KeyInterval keys,
      List<Map.Entry<byte[], DataRecord>> flushed,
      @Nullable ByteString next) {}

  private void scanNextSlots(List<SweptRange> ranges) {
    BitSet slots = sweepableSlots();
    while (!slots.isEmpty()) {
      int slot = slots.nextSetBit(table.sweepSlot() < slots.length() ? table.sweepSlot() : 0);
      slots.clear(slot);
      table.setSweepSlot(slot);
      Tombstone tombstone = table.tombstone(slot);
      while (tombstone.databases() != 0) {
        if (recordsLeft <= 0 || bytesLeft <= 0) {
          return;
        }
        ranges.add(scan(slot, tombstone));
        tombstone = tombstone.sweptUntil(ranges.getLast().next());
        recordsLeft -= RECORDS_PER_SEEK;
      }
    }
  }

  /** Scans one database of the slot until the step's limits. */
  private SweptRange scan(int slot, Tombstone tombstone) {
    KeyInterval keys = tombstone.unswept();
    List<Map.Entry<byte[], DataRecord>> flushed = new ArrayList<>();
    @Nullable ByteString[] next = {null};
    state.scanWithinPrefix(
        KeyCodec.dataKey(slot, keys.start()),
        KeyCodec.dataKey(slot, Objects.requireNonNull(keys.end())),
        (key, value) -> {
          if (recordsLeft <= 0 || bytesLeft <= 0) {
            next[0] = KeyCodec.userKey(key);
            return false;
          }
          recordsLeft--;
          bytesLeft -= key.length + value.length;
          DataRecord record = DataRecord.parse(value);
          if (tombstone.covers(key, record)) {
            flushed.add(Map.entry(key, record));
          }
          return true;
        });
    return new SweptRange(slot, keys, flushed, next[0]);
  }
}
