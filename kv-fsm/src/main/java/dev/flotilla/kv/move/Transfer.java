package dev.flotilla.kv.move;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.MoveSide;
import java.util.BitSet;
import java.util.List;

/**
 * A group's last move in one direction. Immutable: nobody changes {@code slots}.
 *
 * @param id of the move; 0 = there was none
 * @param slots whose records the group holds without serving them
 * @param pages imported so far
 * @param digest of the imported records
 * @param frozenIndex the source's log index of the Freeze
 * @param cursor the highest imported key, or the key at which Trim continues
 */
public record Transfer(
    long id,
    Phase phase,
    BitSet slots,
    long pages,
    long digest,
    long frozenIndex,
    ByteString cursor) {

  static final Transfer NONE = done(0);

  public enum Phase {
    DONE,
    /** At the target. */
    COPYING,
    /** At the target: sealed, and waiting for the decision. */
    READY,
    /** At the source: waiting for the decision. */
    FROZEN,
    /** At the source: the target serves the slots, and no record is deleted yet. */
    RELEASED,
    TRIMMING
  }

  /** A phase is stored as its position here. */
  private static final List<Phase> STORED =
      List.of(Phase.DONE, Phase.COPYING, Phase.READY, Phase.FROZEN, Phase.RELEASED, Phase.TRIMMING);

  public static Transfer done(long id) {
    return of(id, Phase.DONE, new BitSet(), 0);
  }

  static Transfer of(long id, Phase phase, BitSet slots, long frozenIndex) {
    return new Transfer(id, phase, slots, 0, 0, frozenIndex, ByteString.EMPTY);
  }

  static Transfer trimming(long id, BitSet slots, ByteString cursor) {
    return new Transfer(id, Phase.TRIMMING, slots, 0, 0, 0, cursor);
  }

  boolean is(long moveId, Phase expected) {
    return id == moveId && phase == expected;
  }

  /** Whether only the decision in {@code meta} tells which group serves the slots next. */
  boolean awaitsDecision() {
    return phase == Phase.FROZEN || phase == Phase.READY;
  }

  MoveSide toProto() {
    return MoveSide.newBuilder()
        .setId(id)
        .setPhase(MoveSide.Phase.valueOf("PHASE_" + phase.name()))
        .addAllSlots(slots.stream().boxed().toList())
        .setFrozenIndex(frozenIndex)
        .build();
  }

  void writeTo(RecordWriter writer) {
    writer.writeNumber(id).writeByte(STORED.indexOf(phase)).writeNumber(slots.cardinality());
    slots.stream().forEach(writer::writeNumber);
    writer.writeNumber(pages).writeFixedLong(digest).writeNumber(frozenIndex);
    writer.writeNumber(cursor.size()).writeBytes(cursor);
  }

  static Transfer readFrom(RecordReader reader) {
    long id = reader.readNumber();
    int phase = reader.readByte();
    if (phase >= STORED.size()) {
      throw new IllegalStateException("a move is in the unknown phase " + phase);
    }
    BitSet slots = new BitSet();
    for (int left = reader.readInt(); left > 0; left--) {
      slots.set(reader.readInt());
    }
    return new Transfer(
        id,
        STORED.get(phase),
        slots,
        reader.readNumber(),
        reader.readFixedLong(),
        reader.readNumber(),
        ByteString.copyFrom(reader.readBytes()));
  }
}
