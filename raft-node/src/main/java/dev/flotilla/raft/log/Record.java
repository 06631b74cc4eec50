package dev.flotilla.raft.log;

import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.DiskFiles;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * A view of one write-ahead log record in a buffer.
 *
 * @param type the record type, or null if its code is unknown
 * @param kind the code of an entry's kind (command, no-op or membership)
 * @param index the index of an entry or a base, the vote of a hard state, or the number of groups
 *     in a checkpoint
 * @param timestampOrChecksum an entry's timestamp, or a base's {@link SnapshotMeta#logChecksum}
 * @param bytes the whole record, including its header
 */
record Record(
    @Nullable RecordType type,
    byte kind,
    int group,
    long term,
    long index,
    long timestampOrChecksum,
    ByteBuffer bytes) {

  /** Returns the record at an offset, or null if it is incomplete or fails its checksum. */
  static @Nullable Record parse(ByteBuffer from, int at, int limit) {
    Record record = parseUnchecked(from, at, limit);
    if (record == null) {
      return null;
    }
    int checksum = DiskFiles.crc32c(record.bytes.duplicate().position(Integer.BYTES));
    return record.bytes.getInt(0) == checksum ? record : null;
  }

  /** Like {@link #parse}, but does not verify the checksum. */
  static @Nullable Record parseUnchecked(ByteBuffer from, int at, int limit) {
    if (limit - at < LogFormat.RECORD_HEADER_BYTES) {
      return null;
    }
    int length = from.getInt(at + 4);
    if (length < 0 || length > limit - at - LogFormat.RECORD_HEADER_BYTES) {
      return null;
    }
    return new Record(
        RecordType.of(from.get(at + 8)),
        from.get(at + 9),
        from.getInt(at + 12),
        from.getLong(at + 16),
        from.getLong(at + 24),
        from.getLong(at + 32),
        from.slice(at, LogFormat.RECORD_HEADER_BYTES + length).order(ByteOrder.LITTLE_ENDIAN));
  }

  int payloadLength() {
    return bytes.remaining() - LogFormat.RECORD_HEADER_BYTES;
  }

  ByteBuffer payload() {
    return bytes
        .slice(LogFormat.RECORD_HEADER_BYTES, payloadLength())
        .order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Returns the base that the record carries if its type is CREATE, COMPACT or RESET. */
  SnapshotMeta base() {
    return new SnapshotMeta(
        index, term, (int) timestampOrChecksum, MembershipCodec.decode(payload()));
  }

  boolean isCheckpoint() {
    return type == RecordType.CHECKPOINT || type == RecordType.CHECKPOINT_GROUP;
  }
}
