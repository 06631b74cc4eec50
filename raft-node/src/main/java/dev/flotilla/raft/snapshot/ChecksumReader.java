package dev.flotilla.raft.snapshot;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes a file's CRC32C in bounded steps. */
final class ChecksumReader {
  private static final int BUFFER_BYTES = 256 << 10;

  final DiskFile file;
  private final boolean rewriting;
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private final CRC32C crc = new CRC32C();
  private long position;
  private boolean finished;

  /**
   * Creates a reader at the start of the file.
   *
   * @param rewriting whether to write every byte back, so that the next sync covers it. After a
   *     failed sync, the kernel may treat bytes as clean that never reached the disk
   */
  ChecksumReader(DiskFile file, boolean rewriting) {
    this.file = file;
    this.rewriting = rewriting;
  }

  /** Reads about {@code budgetBytes}; returns the bytes read. */
  long advance(long budgetBytes) throws IOException {
    long start = position;
    while (!finished && position - start < budgetBytes) {
      buffer.clear();
      int read = file.read(position, buffer);
      if (read == 0) {
        finished = true;
      } else {
        buffer.flip();
        crc.update(buffer);
        if (rewriting) {
          file.write(position, buffer.flip());
        }
        position += read;
      }
    }
    return position - start;
  }

  boolean isFinished() {
    return finished;
  }

  long size() {
    return position;
  }

  int crc32c() {
    return (int) crc.getValue();
  }

  SnapshotFile describe(String name) {
    return SnapshotFile.newBuilder().setName(name).setSizeBytes(size()).setCrc32C(crc32c()).build();
  }
}
