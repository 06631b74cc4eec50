package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.move.Transfer;
import dev.flotilla.kv.move.Transfer.Phase;
import dev.flotilla.kv.move.Transfers;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.slot.Slots;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.BiPredicate;
import java.util.stream.LongStream;

/**
 * Reads the stored state of a group that is not running, for a restore. Make a new one after the
 * engine's content has changed.
 */
public final class KvCopy {
  private static final byte[] EMPTY = new byte[0];

  private final KvEngine engine;
  private final KvState state;

  public KvCopy(KvEngine engine) {
    this.engine = engine;
    this.state = new KvState(engine, 0);
  }

  /** Whether a node's own command ends the ownership of frozen slots, whose records then go. */
  public static boolean isRelease(byte[] command) {
    MoveCommand step = MoveExecutor.parse(command);
    return step != null && step.hasRelease();
  }

  /** The slots that the group owns, including frozen ones. */
  public BitSet owned() {
    BitSet owned = new BitSet();
    state.slotTable().forEachOwned(owned::set);
    return owned;
  }

  public boolean serves(int slot) {
    return state.serves(slot);
  }

  /** The slots of which the group has every record, as of some moment in the slot's history. */
  public BitSet complete() {
    BitSet complete = owned();
    Transfers moves = state.transfers();
    if (moves.incoming().phase() == Phase.READY) {
      complete.or(moves.incoming().slots());
    }
    if (moves.outgoing().phase() == Phase.RELEASED) {
      complete.or(moves.outgoing().slots());
    }
    return complete;
  }

  /** The slots that wait for the decision of a move out of the group. */
  public BitSet frozen() {
    Transfer outgoing = state.transfers().outgoing();
    return outgoing.phase() == Phase.FROZEN ? (BitSet) outgoing.slots().clone() : new BitSet();
  }

  /** Whether nothing is left of any move. */
  boolean isSettled() {
    return state.transfers().outgoing().slots().isEmpty()
        && state.transfers().incoming().slots().isEmpty()
        && !state.deferred().canResume();
  }

  /** Rises with every write to the slot, in whichever group. */
  public long revisionOf(int slot) {
    byte[] record = engine.get(KeyCodec.slot(slot));
    return record == null ? 0 : RecordFormat.slotRevision(record);
  }

  /** The highest of the log index, the epoch and the revisions of the complete slots. */
  public long highestNumber() {
    return LongStream.concat(
            LongStream.of(state.applied().index(), epoch()),
            complete().stream().mapToLong(this::revisionOf))
        .max()
        .orElseThrow();
  }

  public long epoch() {
    return state.slotTable().epoch();
  }

  public KvSettings settings() {
    return state.slotTable().settings();
  }

  public long clockMillis() {
    return state.clockMillis();
  }

  /** Includes the keys of slots that are not served, and expired keys that are still stored. */
  public long keys() {
    return state.keys();
  }

  public long keyBytes() {
    return state.keyBytes();
  }

  /** Includes those of slots that are not served. */
  public int lockedKeys() {
    return state.locks().lockedKeys();
  }

  /** Includes those of slots that are not served. */
  public int decisions() {
    return state.locks().decisions().size();
  }

  /** Sizes of a key and of a value, in bytes. */
  public record Sizes(long key, long value) {
    public Sizes max(Sizes other) {
      return new Sizes(Math.max(key, other.key), Math.max(value, other.value));
    }
  }

  /** The sizes of the longest key and the largest value. Reads every record. */
  public Sizes largest() {
    Sizes[] largest = {new Sizes(0, 0)};
    scan(
        0,
        Slots.COUNT,
        (key, value) -> {
          RecordKind kind = RecordKind.of(key);
          if (kind.countedKeys() > 0) {
            Sizes own = new Sizes(KeyCodec.userKeyBytes(key), kind.parse(value).valueBytes());
            largest[0] = largest[0].max(own);
          }
          return true;
        });
    return largest[0];
  }

  /**
   * Visits a slot's keys in a range until the visitor returns false, including expired keys that
   * are still stored.
   */
  public void scanKeys(int slot, KeyInterval range, BiPredicate<ByteString, DataRecord> visitor) {
    ByteString end = range.end();
    engine.scan(
        KeyCodec.data(slot, range.start()),
        end == null ? KeyCodec.afterData(slot) : KeyCodec.data(slot, end),
        (key, value) -> visitor.test(KeyCodec.userKey(key), DataRecord.parse(value)));
  }

  /** Returns one part of a collection; empty if the collection has no such part. */
  public ByteString part(int slot, DataRecord root, long number) {
    byte[] stored =
        root.parts() == null ? null : engine.get(KeyCodec.part(slot, root.parts(), number));
    return stored == null ? ByteString.EMPTY : PartRecord.parse(stored).content();
  }

  /** How many stored keys have a deadline at this time or before. */
  public long expiredBy(long millis) {
    long[] count = {0};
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
   * Copies the records of slots into an engine that holds nothing but such copies, in place of
   * earlier ones. Only {@link #revisionOf} and {@link KvRestore#build} can use that engine.
   */
  public void save(BitSet slots, KvEngine into) {
    BulkWriter writer = new BulkWriter(into);
    slots.stream()
        .forEach(slot -> {
          writer.clear(RecordKeys.allocate(slot, 0), RecordKeys.allocate(slot + 1, 0));
          scan(
              slot,
              slot + 1,
              (key, value) -> {
                writer.put(key, value);
                return true;
              });
        });
    writer.finish();
  }

  /** It needs no index, so it works on the copies of {@link #save} too. */
  void scanDecisions(int slot, KvEngine.Visitor visitor) {
    engine.scan(KeyCodec.firstDecision(slot), KeyCodec.fence(slot), visitor);
  }

  /** Visits the records of the slots from one (inclusive) to another (exclusive). */
  void scan(int fromSlot, int toSlot, KvEngine.Visitor visitor) {
    engine.scan(RecordKeys.allocate(fromSlot, 0), RecordKeys.allocate(toSlot, 0), visitor);
  }
}
