package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * The stored form of a part: a numbered sub-record of a Redis collection's key, such as a page of
 * its B+tree.
 */
public record PartRecord(byte[] bytes) implements RecordValue {
  public static PartRecord of(ByteString content) {
    return new PartRecord(writerFor(content.size()).writeBytes(content).toArray());
  }

  static RecordWriter writerFor(int contentBytes) {
    return new RecordWriter(1 + contentBytes).writeByte(RecordFormat.VERSION);
  }

  public static PartRecord parse(byte[] bytes) {
    var unused = new RecordReader(bytes, RecordFormat.VERSION); // checks the version
    return new PartRecord(bytes);
  }

  @Override
  public int valueBytes() {
    return bytes.length - 1;
  }

  public ByteString content() {
    return UnsafeByteOperations.unsafeWrap(bytes, 1, valueBytes());
  }
}
