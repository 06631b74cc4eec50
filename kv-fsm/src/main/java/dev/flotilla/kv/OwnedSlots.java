package dev.flotilla.kv;

import dev.flotilla.kv.move.MoveStates;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The immutable slot table of a group: the slots that it owns at one epoch (version of the slot
 * assignment), and its replicated settings. During a move (slot migration), the source group owns a
 * slot until it releases the slot, even after it has stopped serving it. {@link MoveStates} tracks
 * the state of moves.
 */
final class OwnedSlots {
  /** The table of a group that has not received its first assignment. */
  static final OwnedSlots NONE =
      new OwnedSlots(0, KvSettings.DEFAULT, new BitSet(), /* backgroundExpiry= */ false);

  private static final int OWNED = 1;

  /**
   * The encoded table lists slot ranges, each with a state byte. An empty range with this state
   * encodes {@link #hasBackgroundExpiry}. Written only from feature level 7 (the cluster-wide
   * format version) on.
   */
  private static final int BACKGROUND_EXPIRY = 2;

  private final long epoch;
  private final KvSettings settings;
  private final BitSet owned;
  private final boolean backgroundExpiry;

  private OwnedSlots(long epoch, KvSettings settings, BitSet owned, boolean backgroundExpiry) {
    this.backgroundExpiry = backgroundExpiry;
    this.epoch = epoch;
    this.settings = settings;
    this.owned = owned;
  }

  /**
   * Creates a table that owns the given ranges.
   *
   * @throws IllegalArgumentException if ranges overlap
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
    return new OwnedSlots(epoch, settings, owned, /* backgroundExpiry= */ false);
  }

  long epoch() {
    return epoch;
  }

  /**
   * Returns the size limits, and the limits of the client sessions that deduplicate retries. A
   * session's window is the number of responses that it keeps. An expired session is "retired" for
   * a while, during which late retries are rejected.
   */
  KvSettings settings() {
    return settings;
  }

  /**
   * Returns whether most expired records are removed by log entries that the leader proposes for
   * that purpose, rather than while applying clients' entries.
   */
  boolean hasBackgroundExpiry() {
    return backgroundExpiry;
  }

  OwnedSlots withBackgroundExpiry() {
    return new OwnedSlots(epoch, settings, owned, /* backgroundExpiry= */ true);
  }

  boolean owns(int slot) {
    return owned.get(slot);
  }

  OwnedSlots with(KvSettings changed) {
    return new OwnedSlots(epoch, changed, owned, backgroundExpiry);
  }

  /**
   * Returns the table with the slots of an incoming move added. Each move creates a new epoch. The
   * higher epoch is kept, because a concurrent move out of this group may already have set a newer
   * one.
   */
  OwnedSlots with(BitSet slots, long moveEpoch) {
    BitSet more = (BitSet) owned.clone();
    more.or(slots);
    return new OwnedSlots(Math.max(epoch, moveEpoch), settings, more, backgroundExpiry);
  }

  /** Returns the table without the slots of an outgoing move. */
  OwnedSlots without(BitSet slots, long moveEpoch) {
    BitSet fewer = (BitSet) owned.clone();
    fewer.andNot(slots);
    return new OwnedSlots(Math.max(epoch, moveEpoch), settings, fewer, backgroundExpiry);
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
    if (backgroundExpiry) {
      writer.writeNumber(0).writeNumber(0).writeByte(BACKGROUND_EXPIRY).writeNumber(epoch);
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
    boolean backgroundExpiry = false;
    while (!reader.atEnd()) {
      int from = reader.readInt();
      int to = from + reader.readInt();
      int state = reader.readByte();
      if (state == BACKGROUND_EXPIRY && from == to) {
        backgroundExpiry = true;
      } else if (state != OWNED) {
        throw new IllegalStateException("the slot table holds the unknown state " + state);
      }
      reader.readNumber();
      owned.set(from, to);
    }
    return new OwnedSlots(epoch, settings, owned, backgroundExpiry);
  }
}
