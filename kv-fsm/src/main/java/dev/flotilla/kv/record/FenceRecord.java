package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * Which attempts can no longer commit with a slot as their anchor.
 *
 * @param ballot an attempt with locks needs a higher one
 * @param floor locks with a number up to this one were taken before a restore, and are gone
 */
public record FenceRecord(long ballot, long floor) implements RecordValue {
  /** Of a slot that has no such record. */
  public static final FenceRecord NONE = new FenceRecord(0, 0);

  public static FenceRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    return new FenceRecord(reader.readNumber(), reader.readNumber());
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(20)
        .writeByte(RecordFormat.VERSION)
        .writeNumber(ballot)
        .writeNumber(floor)
        .toArray();
  }
}
