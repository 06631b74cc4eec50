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
  void endsAt(long position) {
    end = position;
  }

  /**
   * Appends an aligned batch. If it exceeds the file, zeros are written after it, so that later
   * batches overwrite existing blocks: an fdatasync that need not journal a new size takes about
   * half the time.
   *
   * @param zeros how far to extend the file, if needed
   */
  void append(ByteBuffer batch, int zeros) throws IOException {
    long after = end + batch.remaining();
    if (after > LogPointer.MAX_OFFSET) {
      throw new IOException(path + " would exceed the maximum segment offset");
    }
    file.write(end, batch);
    appendedBatches++;
    appendedBytes += after - end;
    if (after > allocated) {
      allocated = after;
      try {
        zerosAhead().write(file, after, after + zeros);
        allocated = after + zeros;
      } catch (IOException e) {
        // The batch itself is written; only later ones are slower.
        if (!DiskFullException.isCauseOf(e)) {
          throw e;
        }
      }
    }
    end = after;
  }

  /** Returns the zero-fill strategy that suits the average batch size of this segment. */
  Zeros zerosAhead() {
    return Zeros.forBatchesOf(appendedBytes / Math.max(1, appendedBatches));
  }
}
