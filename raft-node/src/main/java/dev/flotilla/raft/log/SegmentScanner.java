package dev.flotilla.raft.log;

import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/** Finds the {@link Batch}es in a segment during recovery and repair, through a {@link Window}. */
final class SegmentScanner {
  private static final int WINDOW_BYTES = 1 << 20;

  /** The read buffer that a log's scanners share, so that its size does not grow with the log. */
  static final class Window {
    private ByteBuffer bytes = ByteBuffer.allocate(0);
    private @Nullable Segment segment;
    private long position;
    private int length;
  }

  private final Segment segment;
  private final long size;
  private final Window window;

  SegmentScanner(Segment segment, Window window) throws IOException {
    this.segment = segment;
    this.size = segment.file.size();
    this.window = window;
  }

  Segment segment() {
    return segment;
  }

  /**
   * Returns the valid batch at the file position, or null if there is none. A batch's header holds,
   * by byte offset: magic (0), checksum (4), segment sequence (8), batch number (16), the number
   * below which all batches had been synced (24), body length (32), and the previous batch's
   * checksum (36).
   */
  @Nullable Batch batchAt(long position) throws IOException {
    int header = offsetInWindow(position, LogFormat.BATCH_HEADER_BYTES);
    if (header < 0
        || window.bytes.getInt(header) != LogFormat.BATCH_MAGIC
        || window.bytes.getLong(header + 8) != segment.sequence) {
      return null;
    }
    int length = window.bytes.getInt(header + 32);
    if (length < 0 || length > size - position - LogFormat.BATCH_HEADER_BYTES) {
      return null;
    }
    int at = offsetInWindow(position, LogFormat.BATCH_HEADER_BYTES + length);
    if (at < 0 || window.bytes.getInt(at + 4) != checksum(at, length)) {
      return null;
    }
    return new Batch(
        position,
        LogFormat.align(position + LogFormat.BATCH_HEADER_BYTES + length),
        window.bytes.getLong(at + 16),
        window.bytes.getLong(at + 24),
        window.bytes.getInt(at + 4),
        window.bytes.getInt(at + 36),
        window
            .bytes
            .slice(at + LogFormat.BATCH_HEADER_BYTES, length)
            .order(ByteOrder.LITTLE_ENDIAN));
  }

  /**
   * Searches every sector from the position on for a valid batch that was written after batch
   * {@code missing} had been synced, which proves that the missing one was damaged, not torn.
   */
  @Nullable Batch findProofOfSync(long from, long missing) throws IOException {
    for (long at = from; at < size; at += LogFormat.ALIGNMENT) {
      Batch batch = batchAt(at);
      if (batch != null && batch.syncedBelow() > missing) {
        return batch;
      }
    }
    return null;
  }

  /** Returns whether anything was ever written at the position. */
  boolean isWrittenAt(long position) throws IOException {
    int header = offsetInWindow(position, LogFormat.BATCH_HEADER_BYTES);
    for (int at = header; header >= 0 && at < header + LogFormat.BATCH_HEADER_BYTES; at++) {
      if (window.bytes.get(at) != 0) {
        return true;
      }
    }
    return false;
  }

  /** Describes the first damaged record of an invalid batch, for error messages. */
  String describeDamage(long position) throws IOException {
    int header = offsetInWindow(position, LogFormat.BATCH_HEADER_BYTES);
    if (header < 0 || window.bytes.getInt(header) != LogFormat.BATCH_MAGIC) {
      return "no batch is here";
    }
    int length = window.bytes.getInt(header + 32);
    if (length < 0 || length > size - position - LogFormat.BATCH_HEADER_BYTES) {
      return "the batch has an impossible length";
    }
    int at = offsetInWindow(position, LogFormat.BATCH_HEADER_BYTES + length);
    if (at < 0) {
      return "the batch cannot be read whole";
    }
    int limit = at + LogFormat.BATCH_HEADER_BYTES + length;
    int record = at + LogFormat.BATCH_HEADER_BYTES;
    while (record < limit) {
      Record valid = Record.parse(window.bytes, record, limit);
      if (valid == null) {
        Record unverified = Record.parseUnchecked(window.bytes, record, limit);
        return unverified == null || unverified.type() == null
            ? "a record of the batch is unreadable"
            : "a record that claims to be %s of group %s, index %s, fails its checksum"
                .formatted(unverified.type(), unverified.group(), unverified.index());
      }
      record += valid.bytes().remaining();
    }
    return "the batch's header is damaged";
  }

  private int checksum(int at, int length) {
    return DiskFiles.crc32c(window.bytes.slice(at + 8, LogFormat.BATCH_HEADER_BYTES - 8 + length));
  }

  /**
   * Loads {@code bytes} bytes at the file position into the window if necessary, and returns their
   * offset in the window, or -1 if they extend past the end of the file.
   */
  private int offsetInWindow(long position, int bytes) throws IOException {
    if (window.segment != segment
        || position < window.position
        || position + bytes > window.position + window.length) {
      if (position + bytes > size) {
        return -1;
      }
      int capacity = Math.max(bytes, (int) Math.min(WINDOW_BYTES, size));
      if (capacity > window.bytes.capacity()) {
        window.bytes = ByteBuffer.allocate(capacity).order(ByteOrder.LITTLE_ENDIAN);
      }
      window.length = segment.file.read(position, window.bytes.clear());
      window.segment = segment;
      window.position = position;
      if (window.length < bytes) {
        return -1;
      }
    }
    return (int) (position - window.position);
  }
}
