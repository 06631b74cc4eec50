package dev.flotilla.raft.log;

import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Writes real zeros. If a file were only set to a size, each first write would allocate blocks and
 * need a journal commit.
 */
enum Zeros {
  /**
   * For space that small syncs will overwrite. Linux may cache a file in pieces as large as the
   * writes that made them. Each sync then goes through a whole piece, and counts it as written.
   */
  PAGES(4 << 10),

  /** Cheaper to write, and to overwrite in large batches. */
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
