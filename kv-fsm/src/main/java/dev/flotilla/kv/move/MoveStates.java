package dev.flotilla.kv.move;

import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/** The replicated state of a group's latest outgoing and incoming move (slot migration). */
public record MoveStates(MoveState outgoing, MoveState incoming) {
  static final MoveStates NONE = new MoveStates(MoveState.NONE, MoveState.NONE);

  MoveStates withOutgoing(MoveState move) {
    return new MoveStates(move, incoming);
  }

  MoveStates withIncoming(MoveState move) {
    return new MoveStates(outgoing, move);
  }

  /** Returns whether the group has ever taken part in a move. */
  public boolean hasEverMoved() {
    return outgoing.id() != 0 || incoming.id() != 0;
  }

  /** Returns whether a move controls the slot's records, so that nothing else may change them. */
  public boolean isMoving(int slot) {
    return outgoing.slots().get(slot) || incoming.slots().get(slot);
  }

  public boolean hasMovingSlots() {
    return !outgoing.slots().isEmpty() || !incoming.slots().isEmpty();
  }

  /** Returns whether the slot is being handed over, during which neither group serves it. */
  public boolean isInHandover(int slot) {
    return (outgoing.awaitsCommitOrAbort() && outgoing.slots().get(slot))
        || (incoming.awaitsCommitOrAbort() && incoming.slots().get(slot));
  }

  /**
   * Returns whether any slot is being handed over, so that scans and counts may miss its keys.
   *
   * <p>An incoming move that is fully copied but not yet committed here counts too. The client's
   * slot table may already assign those slots to this group. The client would normally notice that
   * the group reports an older version of the table, but a later outgoing move may have raised the
   * group's version to match.
   */
  public boolean hasSlotsInHandover() {
    return outgoing.awaitsCommitOrAbort() || incoming.awaitsCommitOrAbort();
  }

  public byte[] encode() {
    RecordWriter writer = new RecordWriter(64).writeByte(RecordFormat.VERSION);
    outgoing.writeTo(writer);
    incoming.writeTo(writer);
    return writer.toArray();
  }

  static MoveStates decode(byte[] record) {
    RecordReader reader = new RecordReader(record, RecordFormat.VERSION);
    return new MoveStates(MoveState.readFrom(reader), MoveState.readFrom(reader));
  }
}
