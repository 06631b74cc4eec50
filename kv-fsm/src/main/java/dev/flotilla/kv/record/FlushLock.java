package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * The lock of a flush on whole Redis databases. It covers all slots of its group, and is stored in
 * the lowest one.
 *
 * @param number the slot's revision when the lock was taken
 * @param databases a {@linkplain Databases#bit mask} of the databases
 */
public record FlushLock(long number, long preparedAtMillis, int databases) implements RecordValue {
  static FlushLock parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    return new FlushLock(reader.readNumber(), reader.readNumber(), reader.readInt());
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(24)
        .writeByte(RecordFormat.VERSION)
        .writeNumber(number)
        .writeNumber(preparedAtMillis)
        .writeNumber(databases)
        .toArray();
  }
}
