package dev.flotilla.raft.env;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** File operations that the log, snapshots and recovery share. */
public final class DiskFiles {
  private DiskFiles() {}

  /** Creates or replaces a file, and syncs its content. The caller must sync the directory. */
  public static void write(Disk disk, String path, ByteBuffer content) throws IOException {
    disk.delete(path);
    try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE_NEW)) {
      file.write(0, content);
      file.sync();
    }
  }

  /** Like {@link #write}, but a crash leaves the old content or the new one. */
  public static void writeAtomically(Disk disk, String path, ByteBuffer content)
      throws IOException {
    String staging = path + ".tmp";
    write(disk, staging, content);
    disk.rename(staging, path);
  }

  /** Creates an empty file unless it exists; durable on return. */
  public static void createMarker(Disk disk, String path) throws IOException {
    if (!disk.exists(path)) {
      try (DiskFile marker = disk.open(path, Disk.OpenMode.CREATE_NEW)) {
        marker.sync();
      }
      disk.syncDirectory(parent(path));
    }
  }

  /** Returns the file's first {@code maxBytes}, or fewer if it is shorter. */
  public static ByteBuffer read(Disk disk, String path, int maxBytes) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(maxBytes);
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      file.read(0, content);
    }
    return content.flip();
  }

  public static String parent(String path) {
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  /** Returns the checksum of the buffer's remaining bytes, which it consumes. */
  public static int crc32c(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  /** Closes a resource, if there is one, without hiding the failure that ended its use. */
  public static void cleanUpAfterFailure(Exception failure, @Nullable AutoCloseable resource) {
    try {
      if (resource != null) {
        resource.close();
      }
    } catch (Exception e) {
      failure.addSuppressed(e);
    }
  }
}
