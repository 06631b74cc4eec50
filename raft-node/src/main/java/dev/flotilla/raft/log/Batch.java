package dev.flotilla.raft.log;

import java.nio.ByteBuffer;

/**
 * A valid batch found in a segment file of the write-ahead log. A batch is a checksummed group of
 * records that were written together; one fsync covers one or more batches.
 *
 * @param position the file offset at which the batch starts
 * @param end the file offset at which the next batch starts
 * @param number the batch's sequence number within the whole log
 * @param syncedBelow the number below which all batches were durable before this one was written
 * @param body the records, as a view that is valid until the next read of any {@link
 *     SegmentScanner}
 */
record Batch(
    long position,
    long end,
    long number,
    long syncedBelow,
    int crc,
    int previousCrc,
    ByteBuffer body) {

  boolean isFirstOfSync() {
    return number == syncedBelow;
  }
}
