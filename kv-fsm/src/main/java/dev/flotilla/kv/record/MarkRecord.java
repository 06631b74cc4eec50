package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * The mark of an absent key that a client watches; see {@link MarkTable}.
 *
 * @param absentSince the slot's next revision when the mark was first stored
 */
record MarkRecord(long absentSince, long expiresAtMillis) implements RecordValue {
  static MarkRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    return new MarkRecord(reader.readNumber(), reader.readNumber());
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(20)
        .writeByte(RecordFormat.VERSION)
        .writeNumber(absentSince)
        .writeNumber(expiresAtMillis)
        .toArray();
  }
}
