package dev.flotilla.raft.log;

import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.util.function.DoubleConsumer;

/**
 * Strategies for preallocating file space by writing zeros. If a file were only extended, the first
 * write to each block would allocate it and need a commit of the file system's journal.
 */
enum ZeroFill {
  /**
   * Page-sized writes, for space that will be overwritten and synced in small pieces. Linux may
   * cache a file in units as large as the writes that created them. After large writes of zeros,
   * syncing a few bytes would process a whole large unit, and account all of it as written.
   */
  PAGES(4 << 10),

  /** Large writes, which are cheaper to perform and to overwrite in large batches. */
  CHUNKS(64 << 10);

  private static final ByteBuffer SOURCE =
      ByteBuffer.allocateDirect(CHUNKS.writeBytes).asReadOnlyBuffer();

  private final int writeBytes;

  ZeroFill(int writeBytes) {
    this.writeBytes = writeBytes;
  }

  static ZeroFill forBatchesOf(long bytes) {
    return bytes < CHUNKS.writeBytes / 2 ? PAGES : CHUNKS;
  }

  /**
   * Fills a new file, and syncs all but the last {@link DiskFile#BYTES_PER_SYNC} on the way. {@code
   * afterStep} gets the fraction of the file that is synced.
   */
  void writeInSteps(DiskFile file, long from, long to, DoubleConsumer afterStep)
      throws IOException {
    long start = from;
    for (long end = DiskFile.BYTES_PER_SYNC; end < to; end += DiskFile.BYTES_PER_SYNC) {
      write(file, start, end);
      try {
        file.sync();
      } catch (IOException e) {
        throw (IOException) new SyncFailedException(e.getMessage()).initCause(e);
      }
      start = end;
      afterStep.accept((double) end / to);
    }
    write(file, start, to);
  }

  void write(DiskFile file, long from, long to) throws IOException {
    ByteBuffer buffer = SOURCE.duplicate();
    for (long at = from; at < to; at += buffer.limit()) {
      buffer.clear().limit((int) Math.min(writeBytes - at % writeBytes, to - at));
      file.write(at, buffer);
    }
  }
}
