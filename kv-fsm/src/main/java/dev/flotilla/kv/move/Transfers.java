package dev.flotilla.kv.move;

import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/** The replicated state of a group's latest outgoing and incoming move (slot migration). */
public record Transfers(Transfer outgoing, Transfer incoming) {
  static final Transfers NONE = new Transfers(Transfer.NONE, Transfer.NONE);

  Transfers withOutgoing(Transfer transfer) {
    return new Transfers(transfer, incoming);
  }

  Transfers withIncoming(Transfer transfer) {
    return new Transfers(outgoing, transfer);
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
    return (outgoing.awaitsDecision() && outgoing.slots().get(slot))
        || (incoming.awaitsDecision() && incoming.slots().get(slot));
  }

  /**
   * Returns whether any slot is being handed over. A fully copied incoming move counts too, because
   * the outgoing move may raise the group's epoch (the version of its slot assignment) above that
   * of the incoming move before the incoming slots are served.
   */
  public boolean hasSlotsInHandover() {
    return outgoing.awaitsDecision() || incoming.awaitsDecision();
  }

  public byte[] encode() {
    RecordWriter writer = new RecordWriter(64).writeByte(RecordFormat.VERSION);
    outgoing.writeTo(writer);
    incoming.writeTo(writer);
    return writer.toArray();
  }

  static Transfers decode(byte[] record) {
    RecordReader reader = new RecordReader(record, RecordFormat.VERSION);
    return new Transfers(Transfer.readFrom(reader), Transfer.readFrom(reader));
  }
}
