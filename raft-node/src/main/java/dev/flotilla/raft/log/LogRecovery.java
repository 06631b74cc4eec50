package dev.flotilla.raft.log;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the write-ahead log at startup, without changing any data that may still be needed. The
 * log consists of numbered, checksummed batches of records. An invalid batch is a torn tail unless
 * a later batch proves that it had been synced; see the package description.
 *
 * <p>The records of the last sync are held back from the replay, because they may exist only in the
 * kernel's cache. {@link WriteAheadLog} writes them to a new segment, syncs, and then {@linkplain
 * #dropMovedTail removes the old copy}. The new segment begins with the number of the first batch
 * that it replaces, which supersedes the batches from that number on in older segments. So a crash
 * at any moment leaves a complete old or new copy.
 */
final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final Disk disk;
  private final String directory;

  /** The node and data directory that every segment's header must name. */
  private final LogIdentity identity;

  private final LogReplay replay = new LogReplay();
  private final List<SegmentScanner> scanners = new ArrayList<>();
  private final SegmentScanner.Window window = new SegmentScanner.Window();
  private final List<Segment> retainedSegments = new ArrayList<>();

  private long nextBatch = 1;
  private int previousCrc;

  /**
   * The records of the last sync, which are not replayed yet, without checkpoints. The following
   * fields describe that sync's first batch: number, file position and previous checksum.
   */
  private final List<LocatedRecord> held = new ArrayList<>();

  private long heldNumber = 1;
  private long heldPosition = LogFormat.SEGMENT_HEADER_BYTES;
  private int heldPreviousCrc;

  LogRecovery(Disk disk, String directory, LogIdentity identity) {
    this.disk = disk;
    this.directory = directory;
    this.identity = identity;
  }

  /** A record with its segment's path and its {@link LogPointer}. */
  record LocatedRecord(Record record, String path, long location) {}

  void run() throws IOException {
    // A crash may have interrupted the replacement of a damaged log by its repaired copy.
    LogRepair.finishReplacing(disk, directory);
    disk.createDirectories(directory);
    // A directory entry may not be durable yet if the process died between a rename and its fsync.
    disk.syncDirectory(directory);
    deleteUnfinished();
    try {
      openSegments();
      scan();
      failIfShorterThanMarked();
    } catch (IOException | RuntimeException e) {
      close(e);
      throw e;
    }
  }

  /** Returns the state of all groups, without the held records. */
  LogReplay replay() {
    return replay;
  }

  /** Returns the records of the last sync, in order, to be written again and applied. */
  List<LocatedRecord> lastSyncRecords() {
    return held;
  }

  /** Returns the number for the batch that rewrites the held records: that of their first batch. */
  long nextBatch() {
    return heldNumber;
  }

  /** Returns the checksum of the batch before {@link #nextBatch()}. */
  int previousCrc() {
    return heldPreviousCrc;
  }

  long nextSequence() {
    return retainedSegments.isEmpty() ? 1 : scanners.getLast().segment().sequence + 1;
  }

  /**
   * Durably truncates the batches of the last sync and any torn data after them. Called when their
   * records are durable in the new segment. Nothing may be written to the log before this returns.
   *
   * @return the segments that are still needed, oldest first
   */
  List<Segment> dropMovedTail() throws IOException {
    for (int i = scanners.size() - 1; i >= 0; i--) {
      Segment segment = scanners.get(i).segment();
      if (!retainedSegments.contains(segment)) {
        delete(segment);
      }
    }
    if (!retainedSegments.isEmpty()) {
      Segment last = retainedSegments.removeLast();
      if (heldPosition == LogFormat.SEGMENT_HEADER_BYTES) {
        delete(last);
      } else {
        retainedSegments.add(truncate(last, heldPosition));
      }
    }
    return retainedSegments;
  }

  void close(Exception cause) {
    scanners.forEach(scanner -> DiskFiles.cleanUpAfterFailure(cause, scanner.segment().file));
  }

  private void deleteUnfinished() throws IOException {
    for (String name : disk.list(directory)) {
      if (name.endsWith(LogFormat.STAGING_SUFFIX)) {
        disk.delete(directory + "/" + name);
      }
    }
  }

  private void openSegments() throws IOException {
    for (String name : disk.list(directory)) {
      if (!LogFormat.isSegmentName(name)) {
        continue;
      }
      String path = directory + "/" + name;
      long sequence = LogFormat.sequenceOf(name);
      if (sequence < 1 || sequence > LogPointer.MAX_SEQUENCE) {
        throw LogDamagedException.at(path, 0, "no segment of this log has such a number");
      }
      DiskFile file = disk.open(path, Disk.OpenMode.READ);
      Segment segment =
          new Segment(sequence, path, file, LogFormat.SEGMENT_HEADER_BYTES, file.size());
      scanners.add(new SegmentScanner(segment, window));
      SegmentHeader.check(file, path, identity, sequence);
    }
  }

  private void scan() throws IOException {
    int at = 0;
    while (at < scanners.size()) {
      int next = nextWithBatches(at);
      long limit = next < scanners.size() ? firstNumber(next) : Long.MAX_VALUE;
      SegmentScanner scanner = scanners.get(at);
      Batch first = scanner.batchAt(LogFormat.SEGMENT_HEADER_BYTES);
      if (first == null) {
        // Only the oldest segment can get here, because nextWithBatches() skips any later segment
        // that does not begin with a batch.
        discardIfNewOrFail(scanner.segment(), next);
        return;
      }
      if (first.number() < limit) {
        if (retainedSegments.isEmpty()) {
          nextBatch = first.number();
          previousCrc = first.previousCrc();
        }
        long end = scanBatches(scanner, limit);
        scanner.segment().setEnd(end);
        retainedSegments.add(scanner.segment());
        if (nextBatch != limit) {
          failIfSynced(at, end);
          logTornTail(scanner, end);
          return;
        }
      }
      at = next;
    }
  }

  /** Logs a torn tail. A log that was closed properly ends in zeros or at the end of its file. */
  private static void logTornTail(SegmentScanner scanner, long end) throws IOException {
    if (scanner.isWrittenAt(end)) {
      LOG.info(
          "event=log-torn-tail-cut file={} at={} found=\"{}\"",
          scanner.segment().path,
          end,
          scanner.describeDamage(end));
    }
  }

  /** Returns the next segment after {@code at} that begins with a valid batch, or their count. */
  private int nextWithBatches(int at) throws IOException {
    int next = at + 1;
    while (next < scanners.size() && firstNumber(next) == 0) {
      next++;
    }
    return next;
  }

  private long firstNumber(int at) throws IOException {
    Batch first = scanners.get(at).batchAt(LogFormat.SEGMENT_HEADER_BYTES);
    return first == null ? 0 : first.number();
  }

  /** Reads consecutive batches below the limit; returns the position after the last one. */
  private long scanBatches(SegmentScanner scanner, long limit) throws IOException {
    long position = LogFormat.SEGMENT_HEADER_BYTES;
    while (nextBatch < limit) {
      Batch batch = scanner.batchAt(position);
      if (batch == null || batch.number() != nextBatch) {
        break;
      }
      if (batch.previousCrc() != previousCrc) {
        throw LogDamagedException.at(
            scanner.segment().path,
            position,
            "batch " + nextBatch + " does not follow the one before");
      }
      replayBatch(scanner.segment(), batch);
      position = batch.end();
    }
    return position;
  }

  private void replayBatch(Segment segment, Batch batch) throws LogDamagedException {
    if (batch.isFirstOfSync()) {
      for (LocatedRecord durable : held) {
        replay.apply(durable.record(), durable.path(), durable.location());
      }
      held.clear();
      heldNumber = batch.number();
      heldPosition = batch.position();
      heldPreviousCrc = previousCrc;
    }
    // A checkpoint only repeats known state, so it is verified at once and not held back.
    for (LocatedRecord record : parseRecords(segment, batch)) {
      if (record.record().isCheckpoint()) {
        replay.apply(record.record(), record.path(), record.location());
      } else {
        held.add(record);
      }
    }
    previousCrc = batch.crc();
    nextBatch++;
  }

  static List<LocatedRecord> parseRecords(Segment segment, Batch batch) throws LogDamagedException {
    int limit = batch.body().remaining();
    ByteBuffer body =
        ByteBuffer.allocate(limit).put(batch.body()).flip().order(ByteOrder.LITTLE_ENDIAN);
    List<LocatedRecord> records = new ArrayList<>();
    int at = 0;
    while (at < limit) {
      long offset = batch.position() + LogFormat.BATCH_HEADER_BYTES + at;
      Record record = Record.parse(body, at, limit);
      if (record == null) {
        throw LogDamagedException.at(
            segment.path, offset, "a record within a valid batch is not valid");
      }
      records.add(new LocatedRecord(record, segment.path, LogPointer.of(segment.sequence, offset)));
      at += record.bytes().remaining();
    }
    return records;
  }

  private void failIfShorterThanMarked() throws IOException {
    long marked = new SegmentMarker(disk, directory).sequence();
    if (marked > (retainedSegments.isEmpty() ? 0 : retainedSegments.getLast().sequence)) {
      throw LogDamagedException.at(
          directory + "/" + LogFormat.segmentName(marked),
          LogFormat.SEGMENT_HEADER_BYTES,
          "the segment had been synced, but it is missing or has no valid batch");
    }
  }

  /** Throws if a later batch proves that the missing one had been synced. */
  private void failIfSynced(int at, long position) throws IOException {
    for (int i = at; i < scanners.size(); i++) {
      SegmentScanner scanner = scanners.get(i);
      long from = i == at ? position : LogFormat.SEGMENT_HEADER_BYTES;
      Batch proof = scanner.findProofOfSync(from, nextBatch);
      if (proof != null) {
        throw LogDamagedException.at(
            scanners.get(at).segment().path,
            position,
            "batch %s is lost (%s), and batch %s in %s at byte %s shows that it had been synced"
                .formatted(
                    nextBatch,
                    scanners.get(at).describeDamage(position),
                    proof.number(),
                    scanner.segment().path,
                    proof.position()));
      }
    }
  }

  /**
   * Handles an oldest segment that does not begin with a batch. Only an interrupted first write to
   * a new log can cause that, so any other case is damage.
   */
  private void discardIfNewOrFail(Segment oldest, int next) throws IOException {
    if (oldest.sequence != 1 || next < scanners.size()) {
      throw LogDamagedException.at(
          oldest.path,
          LogFormat.SEGMENT_HEADER_BYTES,
          "the oldest segment does not begin with a batch ("
              + scanners.getFirst().describeDamage(LogFormat.SEGMENT_HEADER_BYTES)
              + ")");
    }
    failIfSynced(0, LogFormat.SEGMENT_HEADER_BYTES);
    failIfShorterThanMarked();
    for (SegmentScanner scanner : scanners.reversed()) {
      delete(scanner.segment());
    }
    scanners.clear();
  }

  private void delete(Segment segment) throws IOException {
    segment.file.close();
    disk.delete(segment.path);
    disk.syncDirectory(directory);
  }

  private Segment truncate(Segment segment, long end) throws IOException {
    segment.file.close();
    DiskFile writable = disk.open(segment.path, Disk.OpenMode.READ_WRITE);
    writable.truncate(end);
    writable.sync();
    return new Segment(segment.sequence, segment.path, writable, end, end);
  }
}
