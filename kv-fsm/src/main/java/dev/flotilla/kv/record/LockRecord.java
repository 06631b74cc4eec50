package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.PartEdit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored locks and pending writes that one attempt of a two-phase commit has in one slot. A
 * pending write may include edits of the key's parts.
 *
 * @param number the lock number: the slot's revision after the prepare step, which also becomes the
 *     revision of the writes
 * @param encoded the stored form, or null for a slot of a {@link PreparedRecord}
 */
public record LockRecord(
    long number, long preparedAtMillis, List<Entry> entries, byte @Nullable [] encoded)
    implements RecordValue {
  /** The tag of a lock without a write. The next four are the kinds of {@link PendingWrite}. */
  private static final int NONE = 0;

  private static final int VALUE = 1;
  private static final int EXPIRY = 2;
  private static final int REMOVAL = 3;
  private static final int EDITED_VALUE = 4;

  /** The tag of an optional note, which precedes the tag of the write. */
  private static final int NOTE = 5;

  /** The usual size of an entry's lengths, expiry time and tag. */
  private static final int ENTRY_BYTES = 12;

  /**
   * The lock on one key.
   *
   * @param expiresAtMillis the expiry time of the key's stored record, which cannot change while it
   *     is locked, or 0 if it never expires
   * @param note an opaque payload that watchers receive if the transaction commits
   */
  public record Entry(ByteString key, long expiresAtMillis, PendingWrite write, ByteString note) {

    public Entry(ByteString key, long expiresAtMillis, PendingWrite write) {
      this(key, expiresAtMillis, write, ByteString.EMPTY);
    }

    public boolean writes() {
      return !(write instanceof PendingWrite.None);
    }
  }

  public static LockRecord of(long number, long preparedAtMillis, List<Entry> entries) {
    // A buffer that doubles would take up to three times the size of a large record.
    RecordWriter writer = new RecordWriter(256 + usualBytes(entries));
    writer.writeByte(RecordFormat.VERSION).writeNumber(number).writeNumber(preparedAtMillis);
    write(entries, writer);
    return new LockRecord(number, preparedAtMillis, entries, writer.toArray());
  }

  @Override
  public byte[] bytes() {
    return encoded != null ? encoded : of(number, preparedAtMillis, entries).bytes();
  }

  static int usualBytes(List<Entry> entries) {
    int bytes = 0;
    for (Entry entry : entries) {
      bytes += ENTRY_BYTES + entry.key.size() + entry.note.size();
      bytes += entry.write instanceof PendingWrite.Value value ? value.record().bytes().length : 0;
    }
    return bytes;
  }

  static void write(List<Entry> entries, RecordWriter writer) {
    for (Entry entry : entries) {
      writer.writeNumber(entry.key.size()).writeBytes(entry.key).writeNumber(entry.expiresAtMillis);
      if (!entry.note.isEmpty()) {
        writer.writeByte(NOTE).writeNumber(entry.note.size()).writeBytes(entry.note);
      }
      switch (entry.write) {
        case PendingWrite.None _ -> writer.writeByte(NONE);
        case PendingWrite.Value(DataRecord record, List<PartEdit> edits) -> {
          writer.writeByte(edits.isEmpty() ? VALUE : EDITED_VALUE);
          writer.writeNumber(record.bytes().length).writeBytes(record.bytes());
          if (!edits.isEmpty()) {
            PartEdits.write(edits, writer);
          }
        }
        case PendingWrite.Expiry(long atMillis) -> writer.writeByte(EXPIRY).writeNumber(atMillis);
        case PendingWrite.Removal _ -> writer.writeByte(REMOVAL);
      }
    }
  }

  public static LockRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    long number = reader.readNumber();
    long preparedAtMillis = reader.readNumber();
    List<Entry> entries = new ArrayList<>();
    while (!reader.atEnd()) {
      entries.add(readEntry(reader));
    }
    return new LockRecord(number, preparedAtMillis, entries, bytes);
  }

  static Entry readEntry(RecordReader reader) {
    ByteString key = UnsafeByteOperations.unsafeWrap(reader.readBytes());
    long expiresAtMillis = reader.readNumber();
    int kind = reader.readByte();
    ByteString note = kind == NOTE ? ByteString.copyFrom(reader.readBytes()) : ByteString.EMPTY;
    PendingWrite write = readWrite(kind == NOTE ? reader.readByte() : kind, reader);
    return new Entry(key, expiresAtMillis, write, note);
  }

  private static PendingWrite readWrite(int kind, RecordReader reader) {
    return switch (kind) {
      case NONE -> PendingWrite.NONE;
      case VALUE -> new PendingWrite.Value(DataRecord.parse(reader.readBytes()), List.of());
      case EDITED_VALUE ->
          new PendingWrite.Value(DataRecord.parse(reader.readBytes()), PartEdits.read(reader));
      case EXPIRY -> new PendingWrite.Expiry(reader.readNumber());
      case REMOVAL -> PendingWrite.REMOVAL;
      default -> throw new IllegalStateException("a lock has a write of the unknown kind " + kind);
    };
  }

  /** Returns a copy for a restore, with the expiry times of records and writes postponed. */
  LockRecord withShiftedExpiry(TtlShift shift) {
    List<Entry> shifted = new ArrayList<>(entries.size());
    for (Entry entry : entries) {
      PendingWrite write =
          switch (entry.write) {
            case PendingWrite.Value(DataRecord record, List<PartEdit> edits) ->
                new PendingWrite.Value(record.withShiftedExpiry(shift), edits);
            case PendingWrite.Expiry(long atMillis) ->
                new PendingWrite.Expiry(shift.apply(atMillis));
            case PendingWrite.None _, PendingWrite.Removal _ -> entry.write;
          };
      shifted.add(new Entry(entry.key, shift.apply(entry.expiresAtMillis), write, entry.note));
    }
    return of(number, preparedAtMillis, shifted);
  }
}
