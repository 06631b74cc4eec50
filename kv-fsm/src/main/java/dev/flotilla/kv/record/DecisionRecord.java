package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.ArrayList;
import java.util.List;

/**
 * The commit record of a two-phase commit. The record states that a transaction attempt has
 * committed, and lists the locks whose writes must be applied, by slot and lock number.
 */
public record DecisionRecord(long decidedAtMillis, byte[] bytes) implements RecordValue {

  public static DecisionRecord of(long decidedAtMillis, List<SlotLock> locks) {
    RecordWriter writer = new RecordWriter(32).writeByte(RecordFormat.VERSION);
    writer.writeNumber(decidedAtMillis);
    locks.forEach(lock -> writer.writeNumber(lock.getSlot()).writeNumber(lock.getNumber()));
    return parse(writer.toArray());
  }

  public static DecisionRecord parse(byte[] bytes) {
    return new DecisionRecord(new RecordReader(bytes, RecordFormat.VERSION).readNumber(), bytes);
  }

  /** Decodes the locks, which would take ten times the record's size if they were kept. */
  public List<SlotLock> locks() {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    reader.readNumber();
    List<SlotLock> locks = new ArrayList<>();
    while (!reader.atEnd()) {
      locks.add(
          SlotLock.newBuilder().setSlot(reader.readInt()).setNumber(reader.readNumber()).build());
    }
    return locks;
  }
}
