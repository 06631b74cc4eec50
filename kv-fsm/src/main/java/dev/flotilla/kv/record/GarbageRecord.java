package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * Marks a set of parts that no key refers to any longer. The record is stored as already expired,
 * so that the sweep that removes expired keys finds it and deletes the parts incrementally.
 *
 * @param expiresAtMillis the time that orders it among the expired keys. It is in the future only
 *     for the parts of an upload that is in progress
 * @param nextPart the part number at which deletion resumes. A scan from the first number would
 *     have to skip the tombstones of all deleted parts
 */
public record GarbageRecord(long expiresAtMillis, long nextPart) implements RecordValue {
  static GarbageRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    return new GarbageRecord(reader.readNumber(), reader.readFixedLong());
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(16)
        .writeByte(RecordFormat.VERSION)
        .writeNumber(expiresAtMillis)
        .writeFixedLong(nextPart)
        .toArray();
  }
}
