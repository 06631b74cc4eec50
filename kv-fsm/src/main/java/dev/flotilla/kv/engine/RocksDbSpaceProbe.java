package dev.flotilla.kv.engine;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Finds out whether a database that refuses writes for lack of space has missed that there is space
 * again; see {@link RocksDbErrors}. It writes a file, because the free space that the system
 * reports ignores users' quotas and inodes.
 */
final class RocksDbSpaceProbe {
  /** Twice the interval at which RocksDB looks for space itself. */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  /** With less than this many times its size free, the file would take the Raft log's space. */
  private static final int FREE_SPACE_FACTOR = 4;

  private final Path file;
  private final long bytes;
  private final LongSupplier nanoTime;
  private long nextProbeNanos;
  private boolean hadSpace;

  /** {@code bytes} is what the database needs for a flush. */
  RocksDbSpaceProbe(Path file, long bytes, LongSupplier nanoTime) {
    this.file = file;
    this.bytes = bytes;
    this.nanoTime = nanoTime;
    nextProbeNanos = nanoTime.getAsLong();
  }

  void onWritten() {
    hadSpace = false;
  }

  /** Called for each refused write. Returns whether there has been space for a whole interval. */
  boolean isRefusalOutdated() {
    long nowNanos = nanoTime.getAsLong();
    if (nowNanos - nextProbeNanos < 0) {
      return false;
    }
    nextProbeNanos = nowNanos + INTERVAL.toNanos();
    boolean hadSpaceBefore = hadSpace;
    hadSpace = hasSpace();
    return hadSpaceBefore && hadSpace;
  }

  private boolean hasSpace() {
    try {
      try (OutputStream out = Files.newOutputStream(file)) {
        if (file.toFile().getUsableSpace() < FREE_SPACE_FACTOR * bytes) {
          return false;
        }
        byte[] zeros = new byte[64 << 10];
        for (long written = 0; written < bytes; written += zeros.length) {
          out.write(zeros);
        }
        return true;
      } finally {
        Files.deleteIfExists(file);
      }
    } catch (IOException _) {
      return false;
    }
  }
}
