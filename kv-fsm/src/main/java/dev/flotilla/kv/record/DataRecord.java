package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.function.LongUnaryOperator;

/**
 * A stored key-value record.
 *
 * @param revision slotRev at the last write
 * @param createRevision slotRev at the write that created the key
 * @param changeRevision slotRev at the last change, including TTL updates
 * @param expiresAtMillis on the replicated clock; 0 = never
 * @param valueOffset offset of the value in {@code bytes}
 */
public record DataRecord(
    long revision,
    long createRevision,
    long changeRevision,
    long expiresAtMillis,
    byte[] bytes,
    int valueOffset)
    implements RecordValue {

  public static DataRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    long revision = reader.readNumber();
    long createRevision = reader.readNumber();
    long changeRevision = revision + reader.readNumber();
    long expiresAtMillis = reader.readNumber();
    return new DataRecord(
        revision, createRevision, changeRevision, expiresAtMillis, bytes, reader.position());
  }

  /** The same value with another expiry. */
  public DataRecord withExpiry(long changeRevision, long expiresAtMillis) {
    return of(revision, createRevision, changeRevision, expiresAtMillis, value());
  }

  /** The same record with its deadline moved by a restore. */
  DataRecord withDeadline(LongUnaryOperator shift) {
    long shifted = shift.applyAsLong(expiresAtMillis);
    return shifted == expiresAtMillis ? this : withExpiry(changeRevision, shifted);
  }

  public static DataRecord of(
      long revision,
      long createRevision,
      long changeRevision,
      long expiresAtMillis,
      ByteString value) {
    int size =
        1
            + RecordWriter.sizeOf(revision)
            + RecordWriter.sizeOf(createRevision)
            + RecordWriter.sizeOf(changeRevision - revision)
            + RecordWriter.sizeOf(expiresAtMillis)
            + value.size();
    byte[] bytes =
        new RecordWriter(size)
            .writeByte(RecordFormat.VERSION)
            .writeNumber(revision)
            .writeNumber(createRevision)
            .writeNumber(changeRevision - revision)
            .writeNumber(expiresAtMillis)
            .writeBytes(value)
            .toArray();
    return new DataRecord(
        revision,
        createRevision,
        changeRevision,
        expiresAtMillis,
        bytes,
        bytes.length - value.size());
  }

  public boolean isLive(long clockMillis) {
    return expiresAtMillis == 0 || clockMillis < expiresAtMillis;
  }

  @Override
  public int valueBytes() {
    return bytes.length - valueOffset;
  }

  public ByteString value() {
    return UnsafeByteOperations.unsafeWrap(bytes, valueOffset, valueBytes());
  }
}
