package dev.flotilla.kv.count;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MovableState;
import dev.flotilla.kv.move.Transfer;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyListener;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A replica's key counters. The package's description explains how they stay correct. */
public final class DatabaseCounters implements KeyListener {
  private static final int VERSION = 1;

  // The steps of a scan are short, because the replica applies nothing meanwhile.
  private static final int RECORDS_PER_COMMIT = 128;
  private static final int RECORDS_PER_QUERY = 4_096;

  private final KvEngine engine;
  private final MovableState state;
  private final DueKeyCounter due;
  private SlotSetCounter stored = ofAllSlots();

  // The slots of the last moves that a query has met. These two counters are only in memory.
  private SlotSetCounter outgoing = ofNoSlots();
  private SlotSetCounter incoming = ofNoSlots();

  private long expiredKeys;

  public DatabaseCounters(KvEngine engine, MovableState state) {
    this.engine = engine;
    this.state = state;
    due = new DueKeyCounter(state);
  }

  public DueKeyCounter due() {
    return due;
  }

  private static SlotSetCounter ofAllSlots() {
    BitSet all = new BitSet();
    all.set(0, Slots.COUNT);
    return new SlotSetCounter(all);
  }

  private static SlotSetCounter ofNoSlots() {
    return new SlotSetCounter(new BitSet());
  }

  /** Reads what {@link #writeTo} has appended to the header, or starts a scan without it. */
  public void load(RecordReader header) {
    stored = ofAllSlots();
    outgoing = ofNoSlots();
    incoming = ofNoSlots();
    expiredKeys = 0;
    due.reset();
    if (!header.atEnd() && header.readByte() == VERSION) {
      expiredKeys = header.readNumber();
      stored.readFrom(header);
    } else if (state.keys() == 0 || !scanIndex(_ -> false)) {
      stored.skipScan();
    }
  }

  /** Appends the counters to the header, unless there is nothing to count. */
  public void writeTo(RecordWriter header) {
    if (expiredKeys != 0 || !stored.isComplete() || !stored.totals().isEmpty()) {
      stored.writeTo(header.writeByte(VERSION).writeNumber(expiredKeys));
    }
  }

  @Override
  public void replacing(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    int database = Databases.of(key);
    if (database == Databases.NONE) {
      return;
    }
    stored.replace(database, key, before, after);
    outgoing.replace(database, key, before, after);
    incoming.replace(database, key, before, after);
    // The copy that a move replaces or trims expires in the group that serves its slot.
    if (before != null
        && !before.isLive(state.clockMillis())
        && !state.transfers().holds(KeyCodec.slotOf(key))) {
      expiredKeys++;
    }
  }

  /** Advances the first scan, so that a follower has its counters by the time it leads. */
  public void afterCommit() {
    stored.advance(engine, RECORDS_PER_COMMIT);
  }

  long expiredKeys() {
    return expiredKeys;
  }

  /** Returns the totals of the slots that no move holds, or null if a scan needs more steps. */
  @Nullable DatabaseTotals countServed() {
    outgoing = counterFor(state.transfers().outgoing(), outgoing);
    incoming = counterFor(state.transfers().incoming(), incoming);
    for (SlotSetCounter counter : List.of(stored, outgoing, incoming)) {
      if (!counter.advance(engine, RECORDS_PER_QUERY)) {
        return null;
      }
    }
    DatabaseTotals served = new DatabaseTotals();
    served.addAll(1, stored.totals());
    served.addAll(-1, outgoing.totals());
    served.addAll(-1, incoming.totals());
    return served;
  }

  private static SlotSetCounter counterFor(Transfer move, SlotSetCounter last) {
    return last.hasSlots(move.slots()) ? last : new SlotSetCounter(move.slots());
  }

  /** Describes each count that differs from the keys in the ordered index. It reads them all. */
  public List<String> audit() {
    // A read may make the engine write, which it must not do during a scan.
    List<byte[]> keys = new ArrayList<>();
    scanIndex(keys::add);
    List<String> wrong = new ArrayList<>();

    for (SlotSetCounter counter : List.of(stored, outgoing, incoming)) {
      DatabaseTotals found = new DatabaseTotals();
      for (byte[] key : keys) {
        byte[] value = counter.covers(key) ? engine.get(key) : null;
        if (value != null && Databases.of(key) != Databases.NONE) {
          found.add(1, Databases.of(key), DataRecord.parse(value).ownExpiryMillis());
        }
      }
      for (int database = 0; database < Databases.COUNT; database++) {
        DatabaseCount counted = counter.totals().toProto(database, 0);
        if (!counted.equals(found.toProto(database, 0))) {
          wrong.add("counted {%s}, found {%s}".formatted(counted, found.toProto(database, 0)));
        }
      }
    }
    return wrong;
  }

  /** Visits the databases' record keys while the visitor agrees. Returns false if there is none. */
  private boolean scanIndex(Predicate<byte[]> visitor) {
    boolean[] found = {false};
    engine.scan(
        KeyCodec.ordered(Databases.START),
        KeyCodec.ordered(Databases.END),
        (key, _) -> {
          found[0] = true;
          return visitor.test(KeyCodec.data(KeyCodec.orderedKey(key)));
        });
    return found[0];
  }
}
