package dev.flotilla.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads the write counter of a Linux block device. Per-process counters are less accurate: they
 * count a whole page when it is dirtied, however little of it is written, and they miss the file
 * system's journal.
 */
public record BlockDevice(Path statistics) {
  private static final int WRITTEN_SECTORS_FIELD = 6;
  private static final int SECTOR_BYTES = 512;

  /**
   * Returns the device that stores the file, or empty if the file system has none, as with
   * overlayfs.
   */
  public static Optional<BlockDevice> of(Path file) throws IOException {
    String name = name((Long) Files.getAttribute(file, "unix:dev"));
    return Optional.of(Path.of("/sys/dev/block", name, "stat"))
        .filter(Files::isReadable)
        .map(BlockDevice::new);
  }

  /**
   * Decodes a Linux device number, whose major and minor bits are interleaved, to {@code
   * major:minor}.
   */
  static String name(long number) {
    long major = ((number >>> 8) & 0xfff) | ((number >>> 32) & 0xffff_f000L);
    long minor = (number & 0xff) | ((number >>> 12) & 0xffff_ff00L);
    return major + ":" + minor;
  }

  /** Returns the bytes that all processes have written to the device since boot. */
  public long writtenBytes() throws IOException {
    String[] fields = Files.readString(statistics).strip().split("\\s+", -1);
    return Long.parseLong(fields[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
  }
}
