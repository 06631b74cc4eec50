package dev.flotilla.raft.env;

import java.io.IOException;
import java.util.List;

/**
 * The file system operations on a node's data directory. Paths are relative to that directory, and
 * separated by {@code /}. A file is durable only after both the file (its content) and its
 * directory (its name) are synced (hazard H33 in docs/internals/hazards.md).
 */
public interface Disk {

  enum OpenMode {
    READ,
    READ_WRITE,
    CREATE_NEW
  }

  DiskFile open(String path, OpenMode mode) throws IOException;

  boolean exists(String path) throws IOException;

  /** Returns the sorted names (not paths) in a directory, or none if it is missing. */
  List<String> list(String directory) throws IOException;

  /** Creates a directory and its missing parents; each parent is synced. */
  void createDirectories(String directory) throws IOException;

  /**
   * Renames a file or directory atomically, replacing an existing file. Durable only after both
   * directories are synced.
   */
  void rename(String from, String to) throws IOException;

  /** Deletes a file or an empty directory, if it exists. */
  void delete(String path) throws IOException;

  /** Deletes a directory with everything in it, if it exists. */
  void deleteRecursively(String directory) throws IOException;

  /** Makes creations, renames and deletions in a directory durable. {@code ""} is the node's. */
  void syncDirectory(String directory) throws IOException;

  /** Returns the free space in bytes. */
  long usableBytes() throws IOException;

  /** Returns the sum of used and usable space, as {@code df} counts it, or 0 if it is unknown. */
  default long totalBytes() throws IOException {
    return 0;
  }
}
