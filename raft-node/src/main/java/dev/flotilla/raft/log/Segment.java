package dev.flotilla.raft.log;

import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A file of the write-ahead log. The next batch of records is written at offset {@code end}, and
 * the file is preallocated with zeros up to {@code allocated}.
 */
final class Segment {
  final long sequence;
  final String path;
  final DiskFile file;
  private long end;
  private long allocated;
  private long appendedBatches;
  private long appendedBytes;

  Segment(long sequence, String path, DiskFile file, long end, long allocated) {
    this.sequence = sequence;
    this.path = path;
    this.file = file;
    this.end = end;
    this.allocated = allocated;
  }

  long end() {
    return end;
  }

  /** Sets the end of the last batch, as recovery found it. */
  void setEnd(long position) {
    end = position;
  }

  /**
   * Appends an aligned batch. If it exceeds the file, {@code extensionBytes} of zeros follow it, so
   * that later batches overwrite existing blocks: an fdatasync that need not journal a new size
   * takes about half the time.
   */
  void append(ByteBuffer batch, int extensionBytes) throws IOException {
    long newEnd = end + batch.remaining();
    if (newEnd > LogPointer.MAX_OFFSET) {
      throw new IOException(path + " would exceed the maximum segment offset");
    }
    file.write(end, batch);
    appendedBatches++;
    appendedBytes += newEnd - end;
    if (newEnd > allocated) {
      allocated = newEnd;
      try {
        zeroFill().write(file, newEnd, newEnd + extensionBytes);
        allocated = newEnd + extensionBytes;
      } catch (IOException e) {
        // The batch itself is written; only later ones are slower.
        if (!DiskFullException.isCauseOf(e)) {
          throw e;
        }
      }
    }
    end = newEnd;
  }

  /** Returns page-sized writes if this segment's batches are small on average, else large ones. */
  ZeroFill zeroFill() {
    return ZeroFill.forBatchesOf(appendedBytes / Math.max(1, appendedBatches));
  }
}
