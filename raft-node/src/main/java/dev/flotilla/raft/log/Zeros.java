package dev.flotilla.raft.log;

import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Strategies for preallocating file space by writing zeros. If a file were only extended to its
 * size, the first write to each block would allocate it and need a commit of the file system's
 * journal.
 */
enum Zeros {
  /**
   * Page-sized writes, for space that small syncs will overwrite. Linux may cache a file in units
   * as large as the writes that created them. Each sync then processes a whole unit, and accounts
   * it as written.
   */
  PAGES(4 << 10),

  /** Large writes, which are cheaper to perform and to overwrite in large batches. */
  CHUNKS(64 << 10);

  private static final ByteBuffer SOURCE =
      ByteBuffer.allocateDirect(CHUNKS.pieceBytes).asReadOnlyBuffer();

  private final int pieceBytes;

  Zeros(int pieceBytes) {
    this.pieceBytes = pieceBytes;
  }

  static Zeros forBatchesOf(long bytes) {
    return bytes < CHUNKS.pieceBytes / 2 ? PAGES : CHUNKS;
  }

  void write(DiskFile file, long from, long to) throws IOException {
    ByteBuffer piece = SOURCE.duplicate();
    for (long at = from; at < to; at += piece.limit()) {
      piece.clear().limit((int) Math.min(pieceBytes - at % pieceBytes, to - at));
      file.write(at, piece);
    }
  }
}
