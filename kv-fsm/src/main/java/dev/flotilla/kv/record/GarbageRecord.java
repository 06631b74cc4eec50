package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * Says that no key has these parts any more.
 *
 * @param expiresAtMillis when the sweep is to go on, which is never in the future
 * @param nextPart the number at which it goes on. A scan from the first number would pass the
 *     deletion markers of all parts that are gone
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
