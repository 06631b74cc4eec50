package dev.flotilla.kv.move;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.MoveSide;
import java.util.BitSet;
import java.util.List;

/**
 * The state of a group's latest move in one direction: either as the source or as the target.
 * Instances are immutable, so {@code slots} must not be modified.
 *
 * @param id the move's id, or 0 if there has been no move
 * @param slots the slots whose records the group stores but does not serve
 * @param pages the number of pages of records imported so far
 * @param digest the digest of the imported records
 * @param frozenIndex the index in the source's log at which the source stopped serving the slots
 * @param cursor the highest imported key, or the key at which trimming continues
 */
public record MoveState(
    long id,
    Phase phase,
    BitSet slots,
    long pages,
    long digest,
    long frozenIndex,
    ByteString cursor) {

  static final MoveState NONE = done(0);

  public enum Phase {
    DONE,
    /** The target is importing pages. */
    COPYING,
    /** The target has a complete, verified copy, and waits for the commit or abort. */
    READY,
    /** The source has stopped serving the slots, and waits for the commit or abort. */
    FROZEN,
    /** The source has handed the slots over to the target, but has not deleted any record yet. */
    RELEASED,
    TRIMMING
  }

  /** The storage encoding of phases: each is stored as its index in this list. */
  private static final List<Phase> PHASES_BY_CODE =
      List.of(Phase.DONE, Phase.COPYING, Phase.READY, Phase.FROZEN, Phase.RELEASED, Phase.TRIMMING);

  public static MoveState done(long id) {
    return of(id, Phase.DONE, new BitSet(), 0);
  }

  static MoveState of(long id, Phase phase, BitSet slots, long frozenIndex) {
    return new MoveState(id, phase, slots, 0, 0, frozenIndex, ByteString.EMPTY);
  }

  static MoveState trimming(long id, BitSet slots, ByteString cursor) {
    return new MoveState(id, Phase.TRIMMING, slots, 0, 0, 0, cursor);
  }

  boolean isInPhase(long moveId, Phase expected) {
    return id == moveId && phase == expected;
  }

  /** Returns whether the group waits for the metadata group to decide who serves the slots. */
  boolean awaitsCommitOrAbort() {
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
    writer
        .writeNumber(id)
        .writeByte(PHASES_BY_CODE.indexOf(phase))
        .writeNumber(slots.cardinality());
    slots.stream().forEach(writer::writeNumber);
    writer.writeNumber(pages).writeFixedLong(digest).writeNumber(frozenIndex);
    writer.writeNumber(cursor.size()).writeBytes(cursor);
  }

  static MoveState readFrom(RecordReader reader) {
    long id = reader.readNumber();
    int phase = reader.readByte();
    if (phase >= PHASES_BY_CODE.size()) {
      throw new IllegalStateException("a move is in the unknown phase " + phase);
    }
    BitSet slots = new BitSet();
    for (int left = reader.readInt(); left > 0; left--) {
      slots.set(reader.readInt());
    }
    return new MoveState(
        id,
        PHASES_BY_CODE.get(phase),
        slots,
        reader.readNumber(),
        reader.readFixedLong(),
        reader.readNumber(),
        ByteString.copyFrom(reader.readBytes()));
  }
}
