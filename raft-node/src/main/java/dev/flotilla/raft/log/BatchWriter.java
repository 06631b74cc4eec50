package dev.flotilla.raft.log;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Collects the records of the write-ahead log in a reusable buffer and writes them to the active
 * segment as checksummed batches. Each segment begins with a checkpoint, which lists every group's
 * hard state, last index and base.
 *
 * <p>A record's {@linkplain LogPointer location} is known as soon as it is buffered, because the
 * batch is written at the segment's end. Invariants: batches below {@code syncedBelow} are on disk;
 * the buffer's position is {@link LogFormat#BATCH_HEADER_BYTES} when no record is buffered.
 */
final class BatchWriter {
  private static final int INITIAL_BUFFER_BYTES = 256 << 10;
  private static final int MAX_ZERO_FILL_BYTES = 1 << 20;
  private static final byte[] NO_PAYLOAD = {};

  /** A checkpoint's fields before the membership: last index u64, term u64 and vote u32. */
  private static final int CHECKPOINT_FIXED_BYTES = 20;

  private final ReservedSpace reserved;
  private final int maxBufferBytes;

  /** How far the file is zero-filled at a time, so that most syncs record no new file size. */
  private final int zeroFillBytes;

  private final CRC32C crc = new CRC32C();
  private ByteBuffer buffer;
  private Segment segment;
  private long nextBatch;
  private long syncedBelow;
  private int previousCrc;

  /** Whether a full buffer may be written as a batch before the next sync. */
  private boolean maySplit;

  private boolean dirty;

  /**
   * Whether a batch has been written since the last sync. The {@code syncedBelow} in that batch's
   * header proves to recovery that the sync completed.
   */
  private boolean sealed;

  private long writtenBytes;

  /**
   * Creates a writer that appends to the segment.
   *
   * @param nextBatch the number of the first batch to write; all before it are durable
   * @param previousCrc checksum of the batch before that, 0 when there is none
   * @param reserved space to release when the disk is full
   */
  BatchWriter(
      WalOptions options,
      Segment segment,
      long nextBatch,
      int previousCrc,
      ReservedSpace reserved) {
    this.reserved = reserved;
    this.maxBufferBytes = options.maxBufferBytes();
    this.zeroFillBytes =
        (int) LogFormat.align(Math.min(MAX_ZERO_FILL_BYTES, options.segmentBytes() / 16));
    this.segment = segment;
    this.nextBatch = nextBatch;
    this.syncedBelow = nextBatch;
    this.previousCrc = previousCrc;
    this.buffer = newBuffer(Math.min(INITIAL_BUFFER_BYTES, (int) LogFormat.align(maxBufferBytes)));
  }

  boolean isDirty() {
    return dirty;
  }

  Segment segment() {
    return segment;
  }

  long writtenBytes() {
    return writtenBytes;
  }

  long putEntry(int group, Entry entry) throws IOException {
    return put(
        RecordType.ENTRY,
        LogFormat.codeOf(entry.kind()),
        group,
        entry.term(),
        entry.index(),
        entry.stampMillis(),
        entry.payload());
  }

  void putHardState(int group, HardState state) throws IOException {
    put(RecordType.HARD_STATE, (byte) 0, group, state.term(), state.vote(), 0, NO_PAYLOAD);
  }

  /** Writes a record that sets a group's base: CREATE, COMPACT, or RESET (after a snapshot). */
  void putBase(RecordType type, int group, SnapshotMeta base) throws IOException {
    byte[] membership = MembershipCodec.encode(base.membership());
    put(type, (byte) 0, group, base.term(), base.index(), base.logChecksum(), membership);
  }

  void putRemove(int group) throws IOException {
    put(RecordType.REMOVE, (byte) 0, group, 0, 0, 0, NO_PAYLOAD);
  }

  /** Copies a record with its checksum; returns its new location. */
  long copy(Record record) throws IOException {
    ensureCapacity(record.bytes().remaining());
    int at = buffer.position();
    buffer.put(record.bytes().duplicate());
    dirty = true;
    return LogPointer.of(segment.sequence, segment.end() + at);
  }

  /**
   * Starts a segment with a checkpoint of all groups. Nothing may be buffered. The checkpoint needs
   * no separate sync, because the next sync includes it. It goes into one batch, however large,
   * because recovery would mistake a partial checkpoint for damage.
   */
  void startSegment(Segment next, Collection<GroupState> groups) throws IOException {
    boolean wasDirty = dirty;
    boolean couldSplit = maySplit;
    maySplit = false;
    segment = next;
    put(RecordType.CHECKPOINT, (byte) 0, 0, 0, groups.size(), 0, NO_PAYLOAD);
    for (GroupState group : groups) {
      putGroupCheckpoint(group);
    }
    maySplit = couldSplit;
    dirty = wasDirty;
  }

  private void putGroupCheckpoint(GroupState group) throws IOException {
    SnapshotMeta base = group.base();
    byte[] membership = MembershipCodec.encode(base.membership());
    ByteBuffer payload =
        ByteBuffer.allocate(CHECKPOINT_FIXED_BYTES + membership.length)
            .order(ByteOrder.LITTLE_ENDIAN);
    payload.putLong(group.lastIndex());
    payload.putLong(group.hardState().term());
    payload.putInt(group.hardState().vote());
    payload.put(membership);
    put(
        RecordType.CHECKPOINT_GROUP,
        (byte) 0,
        group.group,
        base.term(),
        base.index(),
        base.logChecksum(),
        payload.array());
  }

  /**
   * Buffers a record, and returns its location. Fields that the record type does not use are 0.
   *
   * @param kind the code of an entry's kind (command, no-op or membership)
   * @param index a log index, the vote of a hard state, or the number of groups in a checkpoint
   * @param timestampOrChecksum the timestamp of an entry, or the chained checksum of the group's
   *     entries up to a base
   */
  private long put(
      RecordType type,
      byte kind,
      int group,
      long term,
      long index,
      long timestampOrChecksum,
      byte[] payload)
      throws IOException {
    if (payload.length > LogFormat.MAX_PAYLOAD_BYTES) {
      throw new IllegalArgumentException("record of " + payload.length + " bytes");
    }
    ensureCapacity(LogFormat.RECORD_HEADER_BYTES + payload.length);
    int at = buffer.position();
    buffer.putInt(0);
    buffer.putInt(payload.length);
    buffer.put(type.code());
    buffer.put(kind);
    buffer.putShort((short) 0);
    buffer.putInt(group);
    buffer.putLong(term);
    buffer.putLong(index);
    buffer.putLong(timestampOrChecksum);
    buffer.put(payload);
    buffer.putInt(at, checksum(at + Integer.BYTES, buffer.position()));
    dirty = true;
    return LogPointer.of(segment.sequence, segment.end() + at);
  }

  /**
   * Writes and syncs everything buffered.
   *
   * <p>Until this writer's first sync, all records go into one batch, however large. At startup,
   * recovery {@linkplain #copy copies} the records of the previous process's last sync, because
   * they may exist only in the kernel's cache. The copies replace the originals, so a crash must
   * leave either all of the copies or none.
   */
  void sync() throws IOException {
    if (buffer.position() > LogFormat.BATCH_HEADER_BYTES) {
      writeBatch(/* mayWait= */ true);
    }
    segment.file.sync();
    syncedBelow = nextBatch;
    maySplit = true;
    dirty = false;
    sealed = false;
    if (buffer.capacity() > LogFormat.align(maxBufferBytes)) {
      buffer = newBuffer(INITIAL_BUFFER_BYTES);
    }
  }

  boolean isSealed() {
    return sealed;
  }

  /**
   * Writes a batch, usually an empty one, which proves that the last sync completed. The next sync
   * makes that batch durable.
   */
  void seal() throws IOException {
    writeBatch(/* mayWait= */ false);
  }

  /** Returns the write buffer if it still holds the location, else null. */
  @Nullable ByteBuffer bufferHolding(long location) {
    return LogPointer.sequence(location) == segment.sequence
            && LogPointer.offset(location) >= segment.end()
        ? buffer
        : null;
  }

  int bufferOffset(long location) {
    return (int) (LogPointer.offset(location) - segment.end());
  }

  private void ensureCapacity(int bytes) throws IOException {
    boolean empty = buffer.position() == LogFormat.BATCH_HEADER_BYTES;
    if (maySplit && !empty && buffer.position() + (long) bytes > maxBufferBytes) {
      writeBatch(/* mayWait= */ true);
    }
    long needed = LogFormat.align(buffer.position() + (long) bytes);
    if (needed > buffer.capacity()) {
      long capacity = Math.max(needed, Math.min(2L * buffer.capacity(), Integer.MAX_VALUE / 2));
      if (capacity > Integer.MAX_VALUE - LogFormat.ALIGNMENT) {
        throw new IOException("a batch of " + needed + " bytes is too large to be written at once");
      }
      ByteBuffer larger = newBuffer((int) LogFormat.align(capacity));
      larger.put(0, buffer, 0, buffer.position()).position(buffer.position());
      buffer = larger;
    }
  }

  private void writeBatch(boolean mayWait) throws IOException {
    int end = buffer.position();
    buffer.putInt(0, LogFormat.BATCH_MAGIC);
    buffer.putLong(8, segment.sequence);
    buffer.putLong(16, nextBatch);
    buffer.putLong(24, syncedBelow);
    buffer.putInt(32, end - LogFormat.BATCH_HEADER_BYTES);
    buffer.putInt(36, previousCrc);
    int checksum = checksum(8, end);
    buffer.putInt(4, checksum);
    int padded = (int) LogFormat.align(end);
    while (buffer.position() < padded) {
      buffer.put((byte) 0);
    }
    buffer.flip();
    try {
      append(mayWait);
    } catch (IOException e) {
      buffer.limit(buffer.capacity()).position(end);
      throw e;
    }
    writtenBytes += padded;
    previousCrc = checksum;
    nextBatch++;
    sealed = true;
    buffer.clear().position(LogFormat.BATCH_HEADER_BYTES);
  }

  private void append(boolean mayWait) throws IOException {
    for (boolean hasWaited = false; ; ) {
      try {
        segment.append(buffer, zeroFillBytes);
        return;
      } catch (IOException e) {
        if (!reserved.release(e)) {
          if (!mayWait || !reserved.awaitSpace(e, !hasWaited)) {
            throw e;
          }
          hasWaited = true;
        }
        // Bytes after the segment's end are ignored, so the batch goes to the same place again.
        buffer.rewind();
      }
    }
  }

  private int checksum(int from, int to) {
    int position = buffer.position();
    int limit = buffer.limit();
    buffer.limit(to).position(from);
    crc.reset();
    crc.update(buffer);
    buffer.limit(limit).position(position);
    return (int) crc.getValue();
  }

  private static ByteBuffer newBuffer(int capacity) {
    ByteBuffer buffer = ByteBuffer.allocateDirect(capacity).order(ByteOrder.LITTLE_ENDIAN);
    return buffer.position(LogFormat.BATCH_HEADER_BYTES);
  }
}
