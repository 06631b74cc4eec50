package dev.flotilla.server.upgrade.format1;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.NodeIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the segment files of a WAL in the legacy on-disk format 1, without modifying them. A torn
 * tail is ignored and any other corruption is an error, following the rules of {@link
 * dev.flotilla.raft.log}. The fields, by byte offset, are:
 *
 * <pre>
 * header   0 magic u32 | 4 crc32c u32 of bytes 8..64 | 8 version u32 | 12 node u32
 *          16 incarnation u64 | 24 segment u64
 * batch    0 magic u32 | 4 crc32c u32 of bytes 8..40+length | 8 segment u64 | 16 batch u64
 *          24 syncedBelow u64 | 32 length u32 | 36 crc32c of the previous batch u32 | 40 records
 * </pre>
 *
 * <p>The incarnation is the random id of the node's data directory. All batches numbered below
 * {@code syncedBelow} were durable when the batch was written.
 */
final class Format1Segments implements AutoCloseable {
  /** The version in the segment headers, which is separate from the data directory's format. */
  private static final int VERSION = 2;

  private static final int SECTOR_BYTES = 512;
  private static final int SEGMENT_MAGIC = 0x53574c46;
  private static final int BATCH_MAGIC = 0x42574c46;
  private static final int BATCH_HEADER_BYTES = 40;

  private record Segment(String path, long sequence, DiskFile file, long size) {}

  private record Batch(
      long number, long syncedBelow, int crc, int previousCrc, ByteBuffer records) {}

  private final List<Segment> segments = new ArrayList<>();

  private long nextBatch;
  private int previousCrc;

  /** Replays the WAL. The returned log's entries are readable until this reader is closed. */
  Format1Log read(Disk disk, String directory, NodeIdentity owner) throws IOException {
    if (disk.exists(directory + ".repaired")) {
      throw new IOException("a repair of the log was interrupted");
    }
    for (String name : disk.list(directory)) {
      if (name.matches("\\p{XDigit}{16}\\.wal")) {
        String path = directory + "/" + name;
        DiskFile file = disk.open(path, Disk.OpenMode.READ);
        segments.add(new Segment(path, Long.parseUnsignedLong(name, 0, 16, 16), file, file.size()));
        checkHeader(segments.getLast(), owner);
      }
    }
    Format1Log log = new Format1Log();
    if (!segments.isEmpty()) {
      replay(log);
    }
    return log;
  }

  private static void checkHeader(Segment segment, NodeIdentity owner) throws IOException {
    ByteBuffer header = readBytes(segment, 0, SECTOR_BYTES);
    if (header.limit() < SECTOR_BYTES
        || header.getInt(0) != SEGMENT_MAGIC
        || header.getInt(4) != DiskFiles.crc32c(header.slice(8, 56))
        || header.getInt(8) != VERSION
        || header.getInt(12) != owner.node()
        || header.getLong(16) != owner.incarnation()
        || header.getLong(24) != segment.sequence()) {
      throw new IOException(segment.path() + " does not have the header of this node's log");
    }
  }

  private void replay(Format1Log log) throws IOException {
    if (batchAt(segments.getFirst(), SECTOR_BYTES) == null) {
      // The first batch may be torn only if it was the very first write to a new WAL.
      if (segments.size() > 1 || segments.getFirst().sequence() != 1) {
        throw new IOException(segments.getFirst().path() + " does not begin with a batch");
      }
      nextBatch = 1;
      checkTornTail(0, SECTOR_BYTES);
      return;
    }
    for (int segmentIndex = 0; segmentIndex < segments.size(); segmentIndex++) {
      Segment segment = segments.get(segmentIndex);
      Batch first = batchAt(segment, SECTOR_BYTES);
      // At each startup, the node copied the last batches to a new segment, in case they were only
      // in the page cache. Those copies supersede the originals.
      long limit = firstBatchAfter(segmentIndex);
      if (first == null || first.number() >= limit) {
        continue;
      }
      if (nextBatch == 0) {
        nextBatch = first.number();
        previousCrc = first.previousCrc();
      }
      long end = replay(log, segment, limit);
      if (nextBatch != limit) {
        checkTornTail(segmentIndex, end);
        return;
      }
    }
  }

  /** Replays a segment's consecutive batches below {@code limit}, and returns their end offset. */
  private long replay(Format1Log log, Segment segment, long limit) throws IOException {
    long position = SECTOR_BYTES;
    while (nextBatch < limit) {
      Batch batch = batchAt(segment, position);
      if (batch == null || batch.number() != nextBatch) {
        break;
      }
      if (batch.previousCrc() != previousCrc) {
        throw new IOException(segment.path() + ": batch " + nextBatch + " is out of place");
      }
      log.add(batch.records(), segment.file(), position + BATCH_HEADER_BYTES);
      position += BATCH_HEADER_BYTES + batch.records().limit();
      position = Math.ceilDiv(position, SECTOR_BYTES) * SECTOR_BYTES;
      previousCrc = batch.crc();
      nextBatch++;
    }
    return position;
  }

  private long firstBatchAfter(int segmentIndex) throws IOException {
    for (Segment later : segments.subList(segmentIndex + 1, segments.size())) {
      Batch first = batchAt(later, SECTOR_BYTES);
      if (first != null) {
        return first.number();
      }
    }
    return Long.MAX_VALUE;
  }

  /**
   * Throws if a later batch proves that the missing batch had been synced, which indicates
   * corruption rather than a torn tail.
   */
  private void checkTornTail(int segmentIndex, long position) throws IOException {
    long from = position;
    for (Segment segment : segments.subList(segmentIndex, segments.size())) {
      for (long sector = from; sector < segment.size(); sector += SECTOR_BYTES) {
        Batch batch = batchAt(segment, sector);
        if (batch != null && batch.syncedBelow() > nextBatch) {
          throw new IOException(
              segments.get(segmentIndex).path() + " is damaged at byte " + position);
        }
      }
      from = SECTOR_BYTES;
    }
  }

  private static @Nullable Batch batchAt(Segment segment, long position) throws IOException {
    ByteBuffer header = readBytes(segment, position, BATCH_HEADER_BYTES);
    if (header.limit() < BATCH_HEADER_BYTES
        || header.getInt(0) != BATCH_MAGIC
        || header.getLong(8) != segment.sequence()) {
      return null;
    }
    int length = header.getInt(32);
    if (length < 0 || length > segment.size() - position - BATCH_HEADER_BYTES) {
      return null;
    }
    ByteBuffer all = readBytes(segment, position, BATCH_HEADER_BYTES + length);
    if (all.getInt(4) != DiskFiles.crc32c(all.slice(8, all.limit() - 8))) {
      return null;
    }
    ByteBuffer records = all.slice(BATCH_HEADER_BYTES, length).order(ByteOrder.LITTLE_ENDIAN);
    return new Batch(all.getLong(16), all.getLong(24), all.getInt(4), all.getInt(36), records);
  }

  private static ByteBuffer readBytes(Segment segment, long position, int length)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    segment.file().read(position, bytes);
    return bytes.flip();
  }

  @Override
  public void close() throws IOException {
    for (Segment segment : segments) {
      segment.file().close();
    }
  }
}
