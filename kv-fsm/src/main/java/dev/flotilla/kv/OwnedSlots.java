package dev.flotilla.kv;

import dev.flotilla.kv.move.Transfers;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The slots this group owns, at one epoch. Immutable. A frozen slot is owned until it is released;
 * {@link Transfers} has the state of moves.
 */
final class OwnedSlots {
  /** Before the first assignment. */
  static final OwnedSlots NONE = new OwnedSlots(0, KvSettings.DEFAULT, new BitSet());

  private static final int OWNED = 1;

  private final long epoch;
  private final KvSettings settings;
  private final BitSet owned;

  private OwnedSlots(long epoch, KvSettings settings, BitSet owned) {
    this.epoch = epoch;
    this.settings = settings;
    this.owned = owned;
  }

  /**
   * @throws IllegalArgumentException when ranges overlap
   */
  static OwnedSlots of(long epoch, KvSettings settings, List<SlotRange> ranges) {
    BitSet owned = new BitSet(Slots.COUNT);
    for (SlotRange range : ranges) {
      int taken = owned.nextSetBit(range.from());
      if (taken >= 0 && taken < range.to()) {
        throw new IllegalArgumentException("slot " + taken + " is assigned twice");
      }
      owned.set(range.from(), range.to());
    }
    return new OwnedSlots(epoch, settings, owned);
  }

  long epoch() {
    return epoch;
  }

  KvSettings settings() {
    return settings;
  }

  boolean owns(int slot) {
    return owned.get(slot);
  }

  OwnedSlots with(KvSettings changed) {
    return new OwnedSlots(epoch, changed, owned);
  }

  /** After an incoming move. The epoch may be older than that of the group's outgoing move. */
  OwnedSlots with(BitSet slots, long moveEpoch) {
    BitSet more = (BitSet) owned.clone();
    more.or(slots);
    return new OwnedSlots(Math.max(epoch, moveEpoch), settings, more);
  }

  /** After an outgoing move. */
  OwnedSlots without(BitSet slots, long moveEpoch) {
    BitSet fewer = (BitSet) owned.clone();
    fewer.andNot(slots);
    return new OwnedSlots(Math.max(epoch, moveEpoch), settings, fewer);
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
    while (!reader.atEnd()) {
      int from = reader.readInt();
      int to = from + reader.readInt();
      int state = reader.readByte();
      if (state != OWNED) {
        throw new IllegalStateException("the slot table holds the unknown state " + state);
      }
      reader.readNumber();
      owned.set(from, to);
    }
    return new OwnedSlots(epoch, settings, owned);
  }
}
