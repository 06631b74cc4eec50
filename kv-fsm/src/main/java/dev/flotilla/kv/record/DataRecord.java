package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.common.size.KeyBytes;
import dev.flotilla.kv.state.RecordHash;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.ValueType;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The stored record of a user key, which is either a string or a Redis collection. A collection may
 * have {@linkplain PartRecord parts}, and so does a {@linkplain PagedStrings paged string}.
 * Revisions come from a counter that a slot's keys share.
 *
 * @param revision the slot's revision at the last write of the value
 * @param createRevision the slot's revision at the write that created the key
 * @param changeRevision the slot's revision at the last change, including TTL updates
 * @param expiresAtMillis when the key expires on the group's clock, or 0 if it never does. A hash
 *     may expire with its last field, before its {@link #keyExpiryMillis}
 * @param parts the id of the key's parts, or null if it has none
 * @param loadedBytes the encoded record, or only the metadata if the value is loaded lazily
 * @param valueOffset the offset of the value in the encoded record
 * @param lazyRecord the loader of the whole record if only its metadata has been read, or null
 * @param pages reads the parts of a paged string, or is null if only the metadata is needed
 */
public record DataRecord(
    long revision,
    long createRevision,
    long changeRevision,
    long expiresAtMillis,
    ValueType type,
    @Nullable PartsId parts,
    byte[] loadedBytes,
    int valueOffset,
    @Nullable LazyRecord lazyRecord,
    @Nullable LongFunction<@Nullable ByteString> pages)
    implements RecordValue {

  /**
   * Identifies the parts of one key within its slot. An id is never reused, so a key can get new
   * parts while its old ones await deletion.
   *
   * @param revision the slot's revision at the transaction that wrote the first part
   * @param ordinal distinguishes the keys of that transaction, which share the revision
   */
  public record PartsId(long revision, int ordinal) {}

  public static DataRecord parse(byte[] bytes) {
    return parse(bytes, null);
  }

  static DataRecord parse(byte[] bytes, @Nullable LazyRecord lazyRecord) {
    boolean isCollection = bytes.length > 0 && bytes[0] == RecordFormat.COLLECTION_VERSION;
    RecordReader reader =
        new RecordReader(
            bytes, isCollection ? RecordFormat.COLLECTION_VERSION : RecordFormat.VERSION);
    long revision = reader.readNumber();
    long createRevision = reader.readNumber();
    long changeRevision = revision + reader.readNumber();
    long expiresAtMillis = reader.readNumber();
    int typeAndPartsFlag = isCollection ? reader.readByte() : 0;
    ValueType type = ValueType.forNumber(typeAndPartsFlag >>> 1);
    if (type == null) {
      throw new IllegalStateException(
          "a stored key has the unknown type " + (typeAndPartsFlag >>> 1));
    }
    PartsId parts =
        (typeAndPartsFlag & 1) == 0 ? null : new PartsId(reader.readNumber(), reader.readInt());
    return new DataRecord(
        revision,
        createRevision,
        changeRevision,
        expiresAtMillis,
        type,
        parts,
        bytes,
        reader.position(),
        lazyRecord,
        null);
  }

  /** Parses a record whose value will be read, which needs the store if the string is paged. */
  public static DataRecord parse(
      byte[] key, byte[] bytes, Function<byte[], byte @Nullable []> store) {
    DataRecord record = parse(bytes);
    PartsId id = record.parts;
    if (id == null || record.isCollection()) {
      return record;
    }
    return record.withPages(number -> {
      byte[] part = store.apply(KeyCodec.part(KeyCodec.slotOf(key), id, number));
      return part == null ? null : PartRecord.parse(part).content();
    });
  }

  private DataRecord withPages(LongFunction<@Nullable ByteString> source) {
    return new DataRecord(
        revision,
        createRevision,
        changeRevision,
        expiresAtMillis,
        type,
        parts,
        loadedBytes,
        valueOffset,
        lazyRecord,
        source);
  }

  public DataRecord withExpiry(long changeRevision, long expiresAtMillis) {
    DataRecord changed =
        of(revision, createRevision, changeRevision, expiresAtMillis, type, parts, storedValue());
    // A later operation of the same transaction may read the value.
    return pages == null ? changed : changed.withPages(pages);
  }

  /** Returns a copy of the record that refers to the given parts. */
  public DataRecord withParts(PartsId parts) {
    return of(
        revision, createRevision, changeRevision, keyExpiryMillis(), type, parts, storedValue());
  }

  /**
   * Returns this record with its expiry times postponed, for a restore. A hash's fields are
   * postponed too, unless the last one had already expired at the time of the backup.
   */
  DataRecord withShiftedExpiry(TtlShift shift) {
    long shifted = shift.apply(keyExpiryMillis());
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
      long keyExpiryMillis,
      ValueType type,
      @Nullable PartsId parts,
      ByteString value) {
    FieldExpiry given = FieldExpiry.of(type, value);
    if (given == null) {
      return encode(revision, createRevision, changeRevision, keyExpiryMillis, type, parts, value);
    }
    FieldExpiry fields = given.withKeyExpiry(keyExpiryMillis);
    return encode(
        revision,
        createRevision,
        changeRevision,
        fields.effectiveExpiry(),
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
    boolean hasType = type != ValueType.VALUE_TYPE_STRING || parts != null;
    int size =
        (hasType ? 2 : 1)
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
            .writeByte(hasType ? RecordFormat.COLLECTION_VERSION : RecordFormat.VERSION)
            .writeNumber(revision)
            .writeNumber(createRevision)
            .writeNumber(changeRevision - revision)
            .writeNumber(expiresAtMillis);
    if (hasType) {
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
        null,
        null);
  }

  /** Returns the summary of a hash's field expiry times, or null if it has no expiring fields. */
  @Nullable FieldExpiry fieldExpiry() {
    return lazyRecord == null && type == ValueType.VALUE_TYPE_HASH
        ? FieldExpiry.of(type, value())
        : null;
  }

  /** Returns the expiry time of the key itself rather than of hash fields, or 0 if it has none. */
  public long keyExpiryMillis() {
    FieldExpiry fields = expiresAtMillis == 0 ? null : fieldExpiry();
    return fields == null ? expiresAtMillis : fields.keyExpiresAt();
  }

  public boolean isLive(long clockMillis) {
    return expiresAtMillis == 0 || clockMillis < expiresAtMillis;
  }

  /** A collection's value must not be returned to clients that expect only strings. */
  public boolean isCollection() {
    return type != ValueType.VALUE_TYPE_STRING;
  }

  public boolean isPaged() {
    return parts != null && !isCollection();
  }

  @Override
  public byte[] bytes() {
    return lazyRecord == null ? loadedBytes : lazyRecord.bytes();
  }

  @Override
  public RecordHash hash() {
    return lazyRecord == null ? RecordHash.of(loadedBytes) : lazyRecord.hash();
  }

  @Override
  public int valueBytes() {
    return isPaged() ? ByteBuffer.wrap(loadedBytes).getInt(valueOffset) : storedValueBytes();
  }

  /** Returns the size of the value without its parts. */
  public int storedValueBytes() {
    // A RecordHash also holds the record's length.
    return (lazyRecord == null ? loadedBytes.length : lazyRecord.hash().bytes()) - valueOffset;
  }

  /** Returns the uncompressed size of the value and its parts, without loading a string. */
  public long contentBytes() {
    return isCollection() ? KeyBytes.ofCollection(type, value()) : valueBytes();
  }

  /** The value may be loaded lazily, so call this before the stored record is replaced. */
  public ByteString value() {
    return isPaged()
        ? PagedStrings.join(valueBytes(), Objects.requireNonNull(pages))
        : storedValue();
  }

  /** Returns a page of a string, which is empty beyond the string's end. */
  public ByteString page(long number) {
    return isPaged()
        ? PagedStrings.page(valueBytes(), number, Objects.requireNonNull(pages))
        : PagedStrings.pageOf(storedValue(), number);
  }

  private ByteString storedValue() {
    return UnsafeByteOperations.unsafeWrap(bytes(), valueOffset, storedValueBytes());
  }
}
