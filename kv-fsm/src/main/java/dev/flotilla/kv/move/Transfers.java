package dev.flotilla.kv.move;

import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/** A group's last move in each direction. */
public record Transfers(Transfer outgoing, Transfer incoming) {
  static final Transfers NONE = new Transfers(Transfer.NONE, Transfer.NONE);

  Transfers withOutgoing(Transfer transfer) {
    return new Transfers(transfer, incoming);
  }

  Transfers withIncoming(Transfer transfer) {
    return new Transfers(outgoing, transfer);
  }

  /** Whether the group has taken part in a move. */
  public boolean any() {
    return outgoing.id() != 0 || incoming.id() != 0;
  }

  /** Whether the slot's records belong to a move, so that nothing else may change them. */
  public boolean holds(int slot) {
    return outgoing.slots().get(slot) || incoming.slots().get(slot);
  }

  public boolean holdsAny() {
    return !outgoing.slots().isEmpty() || !incoming.slots().isEmpty();
  }

  /** Whether the slot is between two groups. */
  public boolean pauses(int slot) {
    return (outgoing.awaitsDecision() && outgoing.slots().get(slot))
        || (incoming.awaitsDecision() && incoming.slots().get(slot));
  }

  /**
   * Whether any slot is between two groups. A sealed import counts, because the group's other move
   * may raise its epoch above that of the import before the import is activated.
   */
  public boolean frozen() {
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
