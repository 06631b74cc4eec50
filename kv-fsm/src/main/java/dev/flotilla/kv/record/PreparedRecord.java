package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The locks of one Prepare in all its slots, stored as one record of the group. The record stands
 * for a {@link LockRecord} in each slot, and for the revision that the slot has reached with it.
 * Storing those would take three writes for nearly each key of a pipeline, and two more at Resolve.
 *
 * <p>The record belongs to no slot, so it is split into the records that it stands for before one
 * of its slots leaves the group.
 *
 * @param bySlot the locks in ascending order of their slots, which are at least one
 */
public record PreparedRecord(long preparedAtMillis, Map<Integer, LockRecord> bySlot) {
  /** The usual size of a slot, its lock number and its count of entries. */
  private static final int SLOT_BYTES = 8;

  byte[] encode() {
    int bytes = 256;
    for (LockRecord locks : bySlot.values()) {
      bytes += SLOT_BYTES + LockRecord.usualBytes(locks.entries());
    }
    RecordWriter writer = new RecordWriter(bytes).writeByte(RecordFormat.VERSION);
    writer.writeNumber(preparedAtMillis);
    bySlot.forEach((slot, locks) -> {
      writer.writeNumber(slot).writeNumber(locks.number()).writeNumber(locks.entries().size());
      LockRecord.write(locks.entries(), writer);
    });
    return writer.toArray();
  }

  public static PreparedRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    long preparedAtMillis = reader.readNumber();
    Map<Integer, LockRecord> bySlot = new LinkedHashMap<>();
    while (!reader.atEnd()) {
      int slot = reader.readInt();
      long number = reader.readNumber();
      int count = reader.readInt();
      List<LockRecord.Entry> entries = new ArrayList<>(count);
      while (entries.size() < count) {
        entries.add(LockRecord.readEntry(reader));
      }
      bySlot.put(slot, new LockRecord(number, preparedAtMillis, entries, null));
    }
    return new PreparedRecord(preparedAtMillis, bySlot);
  }
}
