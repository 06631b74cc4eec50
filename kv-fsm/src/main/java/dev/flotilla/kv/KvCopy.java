package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.move.MoveState;
import dev.flotilla.kv.move.MoveState.Phase;
import dev.flotilla.kv.move.MoveStates;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.FlushLock;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockTable;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.PendingTombstones;
import dev.flotilla.kv.record.PreparedRecord;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.Tombstone;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.proto.kv.v1.MoveCommand;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.stream.LongStream;

/**
 * Reads the stored state of a group that is not running, for a restore. The state may be from the
 * middle of a move. Create a new instance after the engine's content has changed.
 */
public final class KvCopy {
  private static final byte[] EMPTY = new byte[0];

  private final KvEngine engine;
  private final KvState state;
  private final PendingTombstones pending;

  public KvCopy(KvEngine engine) {
    this.engine = engine;
    this.state = new KvState(engine, 0);
    this.pending = state.locks().flushes().pending();
  }

  /** Returns whether an internal command gives up frozen slots, whose records are then deleted. */
  public static boolean isRelease(byte[] command) {
    MoveCommand step = MoveExecutor.parse(command);
    return step != null && step.hasRelease();
  }

  /** Returns the slots that the group owns, including frozen ones. */
  public BitSet ownedSlots() {
    BitSet owned = new BitSet();
    state.slotTable().forEachOwned(owned::set);
    return owned;
  }

  public boolean serves(int slot) {
    return state.serves(slot);
  }

  /**
   * Returns the slots for which the group has all records, as of some point in each slot's history.
   * Besides the owned slots, these are the slots of a fully copied incoming move, and those that
   * were handed over but not deleted yet.
   */
  public BitSet completeSlots() {
    BitSet complete = ownedSlots();
    MoveStates moves = state.slotMigrations();
    if (moves.incoming().phase() == Phase.READY) {
      complete.or(moves.incoming().slots());
    }
    if (moves.outgoing().phase() == Phase.RELEASED) {
      complete.or(moves.outgoing().slots());
    }
    return complete;
  }

  /** Returns the slots that are waiting for an outgoing move to commit or abort. */
  public BitSet frozenSlots() {
    MoveState outgoing = state.slotMigrations().outgoing();
    return outgoing.phase() == Phase.FROZEN ? (BitSet) outgoing.slots().clone() : new BitSet();
  }

  /**
   * Returns whether no move has left unfinished work in this state. Keys are not expired while
   * their slot moves, so that work includes rescheduling their expiry.
   */
  boolean hasNoUnfinishedMove() {
    return state.slotMigrations().outgoing().slots().isEmpty()
        && state.slotMigrations().incoming().slots().isEmpty()
        && !state.deferredExpiry().hasEntriesToReinsert();
  }

  /** Returns the slot's revision, which increases with every write to it, even across moves. */
  public long revisionOf(int slot) {
    byte[] record = engine.get(KeyCodec.slotRevisionKey(slot));
    long stored = record == null ? 0 : RecordFormat.slotRevision(record);
    return pending.revision(slot, stored + state.unstoredRevisions(slot));
  }

  /** Returns the maximum of the applied index, the epoch and the complete slots' revisions. */
  public long highestCounter() {
    return LongStream.concat(
            LongStream.of(state.applied().index(), epoch()),
            completeSlots().stream().mapToLong(this::revisionOf))
        .max()
        .orElseThrow();
  }

  public long epoch() {
    return state.slotTable().epoch();
  }

  public KvSettings settings() {
    return state.slotTable().settings();
  }

  /** Returns the group's replicated time, which the timestamps of log entries advance. */
  public long clockMillis() {
    return state.clockMillis();
  }

  /** Returns the number of stored keys, including expired ones and those in unserved slots. */
  public long keys() {
    return state.keys();
  }

  /** Returns the total size of the keys and their values. */
  public long keyBytes() {
    return state.keyAndValueBytes();
  }

  /** Returns the number of keys locked by transactions, including those in unserved slots. */
  public int lockedKeys() {
    return state.locks().lockedKeys();
  }

  /** Returns the number of stored commit decisions, including those in unserved slots. */
  public int decisions() {
    return state.locks().decisions().size();
  }

  /** The sizes of a key and of a value, in bytes. */
  public record Sizes(long key, long value) {
    public Sizes max(Sizes other) {
      return new Sizes(Math.max(key, other.key), Math.max(value, other.value));
    }
  }

  /** Returns the sizes of the longest key and the largest value. This method reads every record. */
  public Sizes largest() {
    Sizes[] largest = {new Sizes(0, 0)};
    scan(
        0,
        Slots.COUNT,
        (key, value) -> {
          RecordKind kind = RecordKind.of(key);
          // The count is 1 for the record of a user's key, and 0 for any other record.
          if (kind.countedKeys() > 0) {
            Sizes sizes = new Sizes(KeyCodec.userKeyBytes(key), kind.parse(value).valueBytes());
            largest[0] = largest[0].max(sizes);
          }
          return true;
        });
    return largest[0];
  }

  /** Visits a slot's stored keys in a range, even expired ones, until the visitor returns false. */
  public void scanKeys(int slot, KeyInterval range, BiPredicate<ByteString, DataRecord> visitor) {
    ByteString end = range.end();
    Tombstone tombstone = tombstoneOf(slot, Long.MAX_VALUE);
    engine.scan(
        KeyCodec.dataKey(slot, range.start()),
        end == null ? KeyCodec.afterData(slot) : KeyCodec.dataKey(slot, end),
        (key, value) -> {
          DataRecord record = DataRecord.parse(key, value, engine::get);
          return tombstone.covers(key, record) || visitor.test(KeyCodec.userKey(key), record);
        });
  }

  private Tombstone tombstoneOf(int slot, long pendingRevision) {
    byte[] stored = engine.get(KeyCodec.tombstone(slot));
    return pending.addTo(
        stored == null ? Tombstone.NONE : Tombstone.parse(stored), slot, pendingRevision);
  }

  /** Returns one part of a collection, or empty bytes if there is no such part. */
  public ByteString part(int slot, DataRecord root, long number) {
    byte[] stored =
        root.parts() == null ? null : engine.get(KeyCodec.part(slot, root.parts(), number));
    return stored == null ? ByteString.EMPTY : PartRecord.parse(stored).content();
  }

  /** Returns the number of stored keys that expire at or before the given time. */
  public long countExpiredBy(long millis) {
    long[] count = {0};
    // An expiry index entry is a fixed-length prefix with the time, and then the record's key.
    int recordAt = RecordKeys.expiry(0, EMPTY).length;
    engine.scan(
        RecordKeys.expiry(0, EMPTY),
        RecordKeys.expiry(millis + 1, EMPTY),
        (key, _) -> {
          byte[] record = Arrays.copyOfRange(key, recordAt, key.length);
          count[0] += RecordKind.of(record).countedKeys();
          return true;
        });
    return count[0];
  }

  /**
   * Copies the records of the frozen slots into a scratch engine that holds only such copies,
   * replacing earlier copies of the same slots. Only {@link #revisionOf} and {@link
   * KvRestore#build} can use that engine.
   */
  public void copyFrozenSlotsTo(KvEngine into) {
    BulkWriter writer = new BulkWriter(into);
    frozenSlots().stream()
        .forEach(slot -> {
          writer.clear(
              RecordKeys.allocateWithPrefix(slot, 0), RecordKeys.allocateWithPrefix(slot + 1, 0));
          scanSlot(slot, writer::put);
        });
    writer.finish();
  }

  /**
   * Visits a slot's transaction commit decisions. The scan needs no index, so it also works on the
   * copies made by {@link #copyFrozenSlotsTo}.
   */
  void scanDecisions(int slot, KvEngine.Visitor visitor) {
    // The fence key is used only as the upper bound: it sorts right after the slot's decisions.
    engine.scan(KeyCodec.firstDecision(slot), KeyCodec.fence(slot), visitor);
  }

  /** Returns the mask of the databases that committed flushes have locked in this group. */
  int committedFlushes(CutDecisions cut) {
    int databases = 0;
    for (LockTable.Locks held : state.locks().locks().values()) {
      FlushLock lock = state.locks().flushes().lock(held.recordKey());
      if (lock != null
          && state.owns(held.lock().getSlot())
          && cut.isCommitted(KeyCodec.attemptOf(held.recordKey()), held.lock())) {
        databases |= lock.databases();
      }
    }
    return databases;
  }

  boolean owns(int slot) {
    return state.owns(slot);
  }

  /** Visits the lock records that the group's prepared records stand for in the given slots. */
  void scanPreparedLocks(BitSet slots, BiConsumer<byte[], byte[]> visitor) {
    for (LockTable.Prepared each : state.locks().prepared()) {
      PreparedRecord.parse(Objects.requireNonNull(engine.get(KeyCodec.prepared(each.attempt()))))
          .bySlot()
          .forEach((slot, locks) -> {
            if (slots.get(slot)) {
              visitor.accept(KeyCodec.locks(slot, each.attempt()), locks.bytes());
            }
          });
    }
  }

  /**
   * Visits all records of a slot, as they would be if its revision and its pending tombstone were
   * stored. {@link #scanPreparedLocks} has the rest of its locks.
   */
  void scanSlot(int slot, BiConsumer<byte[], byte[]> visitor) {
    long revision = revisionOf(slot);
    if (revision != 0) {
      visitor.accept(KeyCodec.slotRevisionKey(slot), RecordFormat.slotRecord(revision));
      Tombstone tombstone = tombstoneOf(slot, revision);
      if (tombstone.databases() != 0) {
        visitor.accept(KeyCodec.tombstone(slot), tombstone.bytes());
      }
    }
    scan(
        slot,
        slot + 1,
        (key, value) -> {
          if (revision == 0 || Arrays.compareUnsigned(key, KeyCodec.tombstone(slot)) > 0) {
            visitor.accept(key, value);
          }
          return true;
        });
  }

  /** Visits the records of the slots in {@code [fromSlot, toSlot)}. */
  private void scan(int fromSlot, int toSlot, KvEngine.Visitor visitor) {
    engine.scan(
        RecordKeys.allocateWithPrefix(fromSlot, 0),
        RecordKeys.allocateWithPrefix(toSlot, 0),
        visitor);
  }
}
