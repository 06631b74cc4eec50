package dev.flotilla.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The counters of a disk. Those of a process count whole pages of the cache when they get dirty,
 * however little of them is written, and miss the file system's journal.
 */
public record BlockDevice(Path statistics) {
  private static final int WRITTEN_SECTORS = 6;
  private static final int SECTOR_BYTES = 512;

  /** Empty if the file system has no device of its own, as an overlay. */
  public static Optional<BlockDevice> of(Path file) throws IOException {
    String name = name((Long) Files.getAttribute(file, "unix:dev"));
    return Optional.of(Path.of("/sys/dev/block", name, "stat"))
        .filter(Files::isReadable)
        .map(BlockDevice::new);
  }

  /** The major and the minor part of a device's number, which Linux interleaves. */
  static String name(long number) {
    long major = ((number >>> 8) & 0xfff) | ((number >>> 32) & 0xffff_f000L);
    long minor = (number & 0xff) | ((number >>> 12) & 0xffff_ff00L);
    return major + ":" + minor;
  }

  /** By all processes, since the machine has started. */
  public long writtenBytes() throws IOException {
    String[] fields = Files.readString(statistics).strip().split("\\s+", -1);
    return Long.parseLong(fields[WRITTEN_SECTORS]) * SECTOR_BYTES;
  }
}
