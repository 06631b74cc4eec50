package dev.flotilla.raft.env;

import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file. Positions and sizes are in bytes. */
public interface DiskFile extends AutoCloseable {
  /**
   * The most that background work writes to a file between two syncs. The log's fsyncs queue behind
   * each such sync, so syncing a large file at once would stall every write of the node.
   */
  int BYTES_PER_SYNC = 1 << 20;

  /** Reads until the buffer is full or the file ends; returns the bytes read, 0 at the end. */
  int read(long position, ByteBuffer into) throws IOException;

  /** Writes all of the buffer's remaining bytes. */
  void write(long position, ByteBuffer from) throws IOException;

  /**
   * Makes all writes durable, including the file's size (fdatasync). After a failure the file's
   * content is unknown, and the caller must not retry (hazard H32 in docs/internals/hazards.md).
   */
  void sync() throws IOException;

  long size() throws IOException;

  void truncate(long size) throws IOException;

  @Override
  void close() throws IOException;
}
