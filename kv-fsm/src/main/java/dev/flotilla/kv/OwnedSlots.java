package dev.flotilla.kv;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.move.MoveStates;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.SweepMode;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The immutable slot table of a group: the slots that it owns at one epoch, and its replicated
 * settings. During a move, the source group owns a slot until it releases the slot, even after it
 * has stopped serving it. {@link MoveStates} tracks the state of moves.
 */
final class OwnedSlots {
  /** The table of a group that has not received its first assignment. */
  static final OwnedSlots NONE =
      new OwnedSlots(0, KvSettings.DEFAULT, new BitSet(), SweepMode.IN_EVERY_ENTRY);

  private static final int OWNED = 1;

  // The encoded table lists slot ranges, each with a state byte. An empty range with one of these
  // states encodes the sweep mode.
  private static final int BACKGROUND_SWEEP = 2;
  private static final int PACED_SWEEP = 3;

  private final long epoch;
  private final KvSettings settings;
  private final BitSet owned;
  private final SweepMode sweepMode;

  private OwnedSlots(long epoch, KvSettings settings, BitSet owned, SweepMode sweepMode) {
    this.sweepMode = sweepMode;
    this.epoch = epoch;
    this.settings = settings;
    this.owned = owned;
  }

  /** Creates a table, or throws {@code IllegalArgumentException} if the ranges overlap. */
  static OwnedSlots of(long epoch, KvSettings settings, List<SlotRange> ranges) {
    BitSet owned = new BitSet(Slots.COUNT);
    for (SlotRange range : ranges) {
      int taken = owned.nextSetBit(range.from());
      if (taken >= 0 && taken < range.to()) {
        throw new IllegalArgumentException("slot " + taken + " is assigned twice");
      }
      owned.set(range.from(), range.to());
    }
    return new OwnedSlots(epoch, settings, owned, SweepMode.IN_EVERY_ENTRY);
  }

  long epoch() {
    return epoch;
  }

  KvSettings settings() {
    return settings;
  }

  SweepMode sweepMode() {
    return sweepMode;
  }

  /** Returns the table with this mode, unless it has a later one. */
  OwnedSlots withAtLeast(SweepMode mode) {
    return sweepMode.isBefore(mode) ? new OwnedSlots(epoch, settings, owned, mode) : this;
  }

  boolean owns(int slot) {
    return owned.get(slot);
  }

  OwnedSlots with(KvSettings changed) {
    return new OwnedSlots(epoch, changed, owned, sweepMode);
  }

  /**
   * Returns the table with the slots of an incoming move added. The higher epoch is kept, because a
   * concurrent move out of this group may already have set a newer one.
   */
  OwnedSlots with(BitSet slots, long moveEpoch) {
    BitSet more = (BitSet) owned.clone();
    more.or(slots);
    return new OwnedSlots(Math.max(epoch, moveEpoch), settings, more, sweepMode);
  }

  /** Returns the table without the slots of an outgoing move. */
  OwnedSlots without(BitSet slots, long moveEpoch) {
    BitSet fewer = (BitSet) owned.clone();
    fewer.andNot(slots);
    return new OwnedSlots(Math.max(epoch, moveEpoch), settings, fewer, sweepMode);
  }

  byte[] toBitmap() {
    return owned.toByteArray();
  }

  void forEachOwned(IntConsumer action) {
    owned.stream().forEach(action);
  }

  int ownedCount() {
    return owned.cardinality();
  }

  byte[] encode() {
    RecordWriter writer =
        new RecordWriter(64)
            .writeByte(RecordFormat.VERSION)
            .writeNumber(epoch)
            .writeNumber(settings.maxKeyBytes())
            .writeNumber(settings.maxValueBytes())
            .writeNumber(settings.sessionWindow())
            .writeNumber(settings.sessionTtlMillis())
            .writeNumber(settings.sessionRetiredMillis());
    for (int from = owned.nextSetBit(0); from >= 0; ) {
      int to = owned.nextClearBit(from);
      writer.writeNumber(from).writeNumber(to - from).writeByte(OWNED).writeNumber(epoch);
      from = owned.nextSetBit(to);
    }
    if (sweepMode != SweepMode.IN_EVERY_ENTRY) {
      int state = sweepMode == SweepMode.PACED ? PACED_SWEEP : BACKGROUND_SWEEP;
      writer.writeNumber(0).writeNumber(0).writeByte(state).writeNumber(epoch);
    }
    return writer.toArray();
  }

  static OwnedSlots decode(byte[] record) {
    RecordReader reader = new RecordReader(record, RecordFormat.VERSION);
    long epoch = reader.readNumber();
    KvSettings settings =
        new KvSettings(
            reader.readInt(),
            reader.readInt(),
            reader.readInt(),
            reader.readNumber(),
            reader.readNumber());
    BitSet owned = new BitSet(Slots.COUNT);
    SweepMode sweepMode = SweepMode.IN_EVERY_ENTRY;
    while (!reader.atEnd()) {
      int from = reader.readInt();
      int to = from + reader.readInt();
      int state = reader.readByte();
      if ((state == BACKGROUND_SWEEP || state == PACED_SWEEP) && from == to) {
        sweepMode = state == PACED_SWEEP ? SweepMode.PACED : SweepMode.BACKGROUND;
      } else if (state != OWNED) {
        throw new IllegalStateException("the slot table holds the unknown state " + state);
      }
      reader.readNumber();
      owned.set(from, to);
    }
    return new OwnedSlots(epoch, settings, owned, sweepMode);
  }
}
