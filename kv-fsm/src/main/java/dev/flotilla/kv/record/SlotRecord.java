package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.StateDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The raw key and value of a slot's record of any {@link RecordKind}. A slot migration transfers
 * records in pages, each a sequence of {@code keyLength key present(1) [valueLength value]}.
 *
 * @param value the stored value, or null for a deleted record
 */
public record SlotRecord(byte[] key, byte @Nullable [] value) {
  /** An upper bound of the framing overhead per record in a page. */
  private static final int FRAME_BYTES = 8;

  /** Returns an upper bound of the record's size in a page. */
  public int bytes() {
    return FRAME_BYTES + key.length + (value == null ? 0 : value.length);
  }

  /** Returns the record's contribution to the state digest. */
  public long digest() {
    return StateDigest.change(key, null, value);
  }

  /** Returns the time of the record's entry in the expiry index, or 0 if it has none. */
  public long expiryIndexMillis() {
    return value == null ? 0 : RecordKind.of(key).parse(value).expiresAtMillis();
  }

  /** Returns the exact encoded size, so that a page's buffer need not be resized or copied. */
  private int encodedBytes() {
    int valueBytes = value == null ? 0 : RecordWriter.sizeOf(value.length) + value.length;
    return RecordWriter.sizeOf(key.length) + key.length + 1 + valueBytes;
  }

  public static ByteString encode(List<SlotRecord> records) {
    RecordWriter writer =
        new RecordWriter(records.stream().mapToInt(SlotRecord::encodedBytes).sum());
    for (SlotRecord record : records) {
      writer.writeNumber(record.key.length).writeBytes(record.key);
      if (record.value == null) {
        writer.writeByte(0);
      } else {
        writer.writeByte(1).writeNumber(record.value.length).writeBytes(record.value);
      }
    }
    return UnsafeByteOperations.unsafeWrap(writer.toArray());
  }

  public static List<SlotRecord> decode(ByteString page) {
    RecordReader reader = new RecordReader(page.toByteArray());
    List<SlotRecord> records = new ArrayList<>();
    while (!reader.atEnd()) {
      byte[] key = reader.readBytes();
      records.add(new SlotRecord(key, reader.readByte() == 0 ? null : reader.readBytes()));
    }
    return records;
  }
}
