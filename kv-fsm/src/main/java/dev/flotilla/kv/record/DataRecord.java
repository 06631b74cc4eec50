package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordHash;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.size.KeyBytes;
import org.jspecify.annotations.Nullable;

/**
 * A stored key-value record.
 *
 * @param revision slotRev at the last write
 * @param createRevision slotRev at the write that created the key
 * @param changeRevision slotRev at the last change, including TTL updates
 * @param expiresAtMillis when the key ends, on the replicated clock; 0 = never. A hash may end with
 *     its last field, before its {@link #ownExpiryMillis}
 * @param parts null unless the key is typed and has been given parts
 * @param start the record, or only what precedes its value if that is unread
 * @param valueOffset offset of the value in the record
 * @param unread null unless the record comes from its summary
 */
public record DataRecord(
    long revision,
    long createRevision,
    long changeRevision,
    long expiresAtMillis,
    ValueType type,
    @Nullable PartsId parts,
    byte[] start,
    int valueOffset,
    @Nullable UnreadRecord unread)
    implements RecordValue {

  /**
   * Names the parts of one key within its slot. It is never used again, so a key may get new parts
   * while its old ones wait for the sweep.
   *
   * @param revision slotRev at the transaction that wrote the first of them
   * @param ordinal tells the keys of that transaction apart, which share the revision
   */
  public record PartsId(long revision, int ordinal) {}

  public static DataRecord parse(byte[] bytes) {
    return parse(bytes, null);
  }

  static DataRecord parse(byte[] bytes, @Nullable UnreadRecord unread) {
    boolean isTyped = bytes.length > 0 && bytes[0] == RecordFormat.TYPED_VERSION;
    RecordReader reader =
        new RecordReader(bytes, isTyped ? RecordFormat.TYPED_VERSION : RecordFormat.VERSION);
    long revision = reader.readNumber();
    long createRevision = reader.readNumber();
    long changeRevision = revision + reader.readNumber();
    long expiresAtMillis = reader.readNumber();
    int shape = isTyped ? reader.readByte() : 0;
    ValueType type = ValueType.forNumber(shape >>> 1);
    if (type == null) {
      throw new IllegalStateException("a stored key has the unknown type " + (shape >>> 1));
    }
    PartsId parts = (shape & 1) == 0 ? null : new PartsId(reader.readNumber(), reader.readInt());
    return new DataRecord(
        revision,
        createRevision,
        changeRevision,
        expiresAtMillis,
        type,
        parts,
        bytes,
        reader.position(),
        unread);
  }

  /** The same value with another expiry. */
  public DataRecord withExpiry(long changeRevision, long expiresAtMillis) {
    return of(revision, createRevision, changeRevision, expiresAtMillis, type, parts, value());
  }

  /** The same value of a typed key, with these parts. */
  public DataRecord withParts(PartsId parts) {
    return of(revision, createRevision, changeRevision, ownExpiryMillis(), type, parts, value());
  }

  /** The same record with its deadlines moved by a restore. */
  DataRecord withDeadline(TtlShift shift) {
    long shifted = shift.apply(ownExpiryMillis());
    FieldExpiry fields = fieldExpiry();
    if (fields != null && (fields.emptyAt() == 0 || fields.emptyAt() > shift.oldClockMillis())) {
      ByteString value = fields.shiftedBy(shift.millis()).replaceIn(value());
      return of(revision, createRevision, changeRevision, shifted, type, parts, value);
    }
    return shifted == expiresAtMillis ? this : withExpiry(changeRevision, shifted);
  }

  public static DataRecord of(
      long revision,
      long createRevision,
      long changeRevision,
      long ownExpiryMillis,
      ValueType type,
      @Nullable PartsId parts,
      ByteString value) {
    FieldExpiry given = FieldExpiry.of(type, value);
    if (given == null) {
      return encode(revision, createRevision, changeRevision, ownExpiryMillis, type, parts, value);
    }
    FieldExpiry fields = given.withKeyExpiry(ownExpiryMillis);
    return encode(
        revision,
        createRevision,
        changeRevision,
        fields.endsAt(),
        type,
        parts,
        fields.replaceIn(value));
  }

  private static DataRecord encode(
      long revision,
      long createRevision,
      long changeRevision,
      long expiresAtMillis,
      ValueType type,
      @Nullable PartsId parts,
      ByteString value) {
    boolean isTyped = type != ValueType.VALUE_TYPE_STRING;
    int size =
        (isTyped ? 2 : 1)
            + RecordWriter.sizeOf(revision)
            + RecordWriter.sizeOf(createRevision)
            + RecordWriter.sizeOf(changeRevision - revision)
            + RecordWriter.sizeOf(expiresAtMillis)
            + value.size();
    if (parts != null) {
      size += RecordWriter.sizeOf(parts.revision) + RecordWriter.sizeOf(parts.ordinal);
    }
    RecordWriter writer =
        new RecordWriter(size)
            .writeByte(isTyped ? RecordFormat.TYPED_VERSION : RecordFormat.VERSION)
            .writeNumber(revision)
            .writeNumber(createRevision)
            .writeNumber(changeRevision - revision)
            .writeNumber(expiresAtMillis);
    if (isTyped) {
      writer.writeByte(type.getNumber() << 1 | (parts == null ? 0 : 1));
    }
    if (parts != null) {
      writer.writeNumber(parts.revision).writeNumber(parts.ordinal);
    }
    byte[] bytes = writer.writeBytes(value).toArray();
    return new DataRecord(
        revision,
        createRevision,
        changeRevision,
        expiresAtMillis,
        type,
        parts,
        bytes,
        bytes.length - value.size(),
        null);
  }

  /** Null unless the key is a hash whose fields have deadlines. */
  @Nullable FieldExpiry fieldExpiry() {
    return unread == null && type == ValueType.VALUE_TYPE_HASH
        ? FieldExpiry.of(type, value())
        : null;
  }

  /** The expiry that the key itself was given; 0 = none. */
  public long ownExpiryMillis() {
    FieldExpiry fields = expiresAtMillis == 0 ? null : fieldExpiry();
    return fields == null ? expiresAtMillis : fields.keyExpiresAt();
  }

  public boolean isLive(long clockMillis) {
    return expiresAtMillis == 0 || clockMillis < expiresAtMillis;
  }

  /** Whether it is no string, so that only a caller who knows types may see its value. */
  public boolean isTyped() {
    return type != ValueType.VALUE_TYPE_STRING;
  }

  @Override
  public byte[] bytes() {
    return unread == null ? start : unread.bytes();
  }

  @Override
  public RecordHash hash() {
    return unread == null ? RecordHash.of(start) : unread.hash();
  }

  @Override
  public int valueBytes() {
    return (unread == null ? start.length : unread.hash().bytes()) - valueOffset;
  }

  /** The bytes of the value and its parts, by {@link KeyBytes}. Reads only a collection's value. */
  public long contentBytes() {
    return isTyped() ? KeyBytes.ofCollection(type, value()) : valueBytes();
  }

  /** Call it only before the record is replaced, because it may read it. */
  public ByteString value() {
    return UnsafeByteOperations.unsafeWrap(bytes(), valueOffset, valueBytes());
  }
}
