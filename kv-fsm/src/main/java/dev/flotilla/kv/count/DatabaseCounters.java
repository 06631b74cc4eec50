package dev.flotilla.kv.count;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MovableState;
import dev.flotilla.kv.move.MoveState;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.FlushTable;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyListener;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A replica's key counters for Redis's 16 numbered databases. The counters are updated on every
 * write and stored in the state machine's header. If they are missing, an incremental scan rebuilds
 * them. During a move, two groups store the same keys. Those keys are also counted separately, so
 * that the group that does not serve them can subtract them.
 */
public final class DatabaseCounters implements KeyListener {
  private static final int VERSION = 1;

  /** The format that begins with {@link #otherKeys}. Only a flush leads to it. */
  private static final int VERSION_AFTER_FLUSH = 2;

  private static final long NOT_COUNTED = -1;

  // Scan steps are short, because the replica cannot apply entries during a step.
  private static final int RECORDS_PER_COMMIT = 128;
  private static final int RECORDS_PER_QUERY = 4_096;

  private final KvEngine engine;

  private final MovableState state;

  private final FlushTable flushes;
  private final DueKeyCounter dueKeyCounter;

  /** Counts the keys of all slots. */
  private SlotSetCounter stored = ofAllSlots();

  // These two in-memory counters cover the slots that were moving at the time of the last query.
  private SlotSetCounter outgoing = ofNoSlots();
  private SlotSetCounter incoming = ofNoSlots();

  /** The cumulative number of keys that were removed or overwritten after they had expired. */
  private long expiredKeys;

  /**
   * The number of keys outside the databases. It is counted from a flush until the sweep and the
   * scan have ended, because it cannot be derived from the number of stored keys meanwhile.
   */
  private long otherKeys = NOT_COUNTED;

  public DatabaseCounters(KvEngine engine, MovableState state, FlushTable flushes) {
    this.engine = engine;
    this.flushes = flushes;
    this.state = state;
    dueKeyCounter = new DueKeyCounter(state);
  }

  /** Returns the counter of keys that have expired but are still stored. */
  public DueKeyCounter dueKeyCounter() {
    return dueKeyCounter;
  }

  private static SlotSetCounter ofAllSlots() {
    BitSet all = new BitSet();
    all.set(0, Slots.COUNT);
    return new SlotSetCounter(all);
  }

  private static SlotSetCounter ofNoSlots() {
    return new SlotSetCounter(new BitSet());
  }

  /** Reads the counters that {@link #writeTo} appended, or starts a scan if they are missing. */
  public void load(RecordReader header) {
    recount();
    expiredKeys = 0;
    dueKeyCounter.reset();
    int version = header.atEnd() ? 0 : header.readByte();
    otherKeys = version == VERSION_AFTER_FLUSH ? header.readFixedLong() : NOT_COUNTED;
    if (version == VERSION || version == VERSION_AFTER_FLUSH) {
      expiredKeys = header.readNumber();
      stored.readFrom(header);
    } else if (state.keys() == 0 || !scanIndex(_ -> false)) {
      stored.skipScan();
    }
  }

  /** Discards the counts, and starts the scan that rebuilds them. */
  public void recount() {
    startCountingOtherKeys();
    stored = ofAllSlots();
    outgoing = ofNoSlots();
    incoming = ofNoSlots();
  }

  /** Called when the databases in the mask have been flushed in all slots that the group owns. */
  public void onFlushed(int databases) {
    startCountingOtherKeys();
    if (state.slotMigrations().hasMovingSlots()) {
      recount(); // The counts include the keys of slots that the group does not own.
      return;
    }
    outgoing = ofNoSlots();
    incoming = ofNoSlots();
    for (int database : Databases.inMask(databases)) {
      stored.totals().clear(database);
    }
  }

  private void startCountingOtherKeys() {
    if (otherKeys == NOT_COUNTED) {
      otherKeys = state.keys() - stored.totals().allKeys();
    }
  }

  /**
   * Returns the number of stored keys that no flush has deleted, also outside the databases. While
   * flushed keys are stored, it omits the keys that a rebuilding scan has not reached.
   */
  public long unflushedKeys() {
    return otherKeys != NOT_COUNTED && flushes.hasTombstones()
        ? Math.min(state.keys(), otherKeys + stored.totals().allKeys())
        : state.keys();
  }

  public boolean isKnownToBeEmpty(int database) {
    return stored.isComplete() && stored.totals().keys(database) == 0;
  }

  private @Nullable DataRecord unlessFlushed(byte[] key, @Nullable DataRecord record) {
    return record == null || flushes.isFlushed(key, record) ? null : record;
  }

  /** Appends the counters to the header, unless there is nothing to count. */
  public void writeTo(RecordWriter header) {
    if (otherKeys != NOT_COUNTED) {
      header.writeByte(VERSION_AFTER_FLUSH).writeFixedLong(otherKeys);
      stored.writeTo(header.writeNumber(expiredKeys));
    } else if (expiredKeys != 0 || !stored.isComplete() || !stored.totals().isEmpty()) {
      stored.writeTo(header.writeByte(VERSION).writeNumber(expiredKeys));
    }
  }

  @Override
  public void beforeReplace(byte[] key, @Nullable DataRecord old, @Nullable DataRecord next) {
    int database = Databases.of(key);
    if (database == Databases.NONE) {
      if (otherKeys != NOT_COUNTED) {
        otherKeys += (next == null ? 0 : 1) - (old == null ? 0 : 1);
      }
      return;
    }
    DataRecord before = unlessFlushed(key, old);
    DataRecord after = unlessFlushed(key, next);
    stored.replace(database, key, before, after);
    outgoing.replace(database, key, before, after);
    incoming.replace(database, key, before, after);
    // The records that a move writes and deletes are not counted as expiries.
    if (before != null
        && !before.isLive(state.clockMillis())
        && !state.slotMigrations().isMoving(KeyCodec.slotOf(key))) {
      expiredKeys++;
    }
  }

  /** Advances the rebuilding scan, so that a follower has its counters when it becomes leader. */
  public void afterCommit() {
    if (stored.advance(engine, flushes, RECORDS_PER_COMMIT) && !flushes.hasTombstones()) {
      otherKeys = NOT_COUNTED;
    }
  }

  long expiredKeys() {
    return expiredKeys;
  }

  /** Returns the totals of the slots that are not moving, or null if a scan needs more steps. */
  @Nullable DatabaseTotals countServed() {
    outgoing = counterFor(state.slotMigrations().outgoing(), outgoing);
    incoming = counterFor(state.slotMigrations().incoming(), incoming);
    for (SlotSetCounter counter : List.of(stored, outgoing, incoming)) {
      if (!counter.advance(engine, flushes, RECORDS_PER_QUERY)) {
        return null;
      }
    }
    DatabaseTotals served = new DatabaseTotals();
    served.addAll(1, stored.totals());
    served.addAll(-1, outgoing.totals());
    served.addAll(-1, incoming.totals());
    return served;
  }

  private static SlotSetCounter counterFor(MoveState move, SlotSetCounter last) {
    return last.hasSlots(move.slots()) ? last : new SlotSetCounter(move.slots());
  }

  /** Reads all keys of the databases, and returns a description of each counter that is wrong. */
  public List<String> audit() {
    // The keys are collected first, because a read may make the write-back cache flush records,
    // which is not allowed during a scan.
    List<byte[]> keys = new ArrayList<>();
    scanIndex(keys::add);
    List<String> mismatches = new ArrayList<>();

    for (SlotSetCounter counter : List.of(stored, outgoing, incoming)) {
      DatabaseTotals found = new DatabaseTotals();
      for (byte[] key : keys) {
        byte[] value = counter.covers(key) ? engine.get(key) : null;
        if (value != null
            && Databases.of(key) != Databases.NONE
            && !flushes.isFlushed(key, DataRecord.parse(value))) {
          found.add(1, Databases.of(key), DataRecord.parse(value).keyExpiryMillis());
        }
      }
      for (int database = 0; database < Databases.COUNT; database++) {
        DatabaseCount counted = counter.totals().toProto(database, 0);
        if (!counted.equals(found.toProto(database, 0))) {
          mismatches.add("counted {%s}, found {%s}".formatted(counted, found.toProto(database, 0)));
        }
      }
    }
    return mismatches;
  }

  /** Visits all databases' record keys in name order. Returns whether any key exists. */
  private boolean scanIndex(Predicate<byte[]> visitor) {
    boolean[] found = {false};
    engine.scan(
        KeyCodec.orderedIndexKey(Databases.START),
        KeyCodec.orderedIndexKey(Databases.END),
        (key, _) -> {
          found[0] = true;
          return visitor.test(KeyCodec.dataKey(KeyCodec.userKeyOfIndexKey(key)));
        });
    return found[0];
  }
}
