package dev.flotilla.raft.env;

import java.io.IOException;
import java.util.List;

/**
 * A node's folder. Paths are relative to it, separated by {@code /}. A file is durable only after
 * both the file (its content) and its folder (its name) are synced (H33).
 */
public interface Disk {

  enum OpenMode {
    READ,
    READ_WRITE,
    CREATE_NEW
  }

  DiskFile open(String path, OpenMode mode) throws IOException;

  boolean exists(String path) throws IOException;

  /** Names (not paths) in a folder, ascending; empty when the folder is missing. */
  List<String> list(String directory) throws IOException;

  /** Creates a folder and its missing parents; each parent is synced. */
  void createDirectories(String directory) throws IOException;

  /**
   * Renames a file or folder atomically, replacing an existing file. Durable only after both
   * folders are synced.
   */
  void rename(String from, String to) throws IOException;

  /** Deletes a file or an empty folder, if it exists. */
  void delete(String path) throws IOException;

  /** Deletes a folder with everything in it, if it exists. */
  void deleteRecursively(String directory) throws IOException;

  /**
   * Makes creations, renames and deletions in this folder durable. {@code ""} is the node's folder.
   */
  void syncDirectory(String directory) throws IOException;

  /** Free space in bytes. */
  long usableBytes() throws IOException;

  /** Used and usable space together, as {@code df} counts it; 0 = unknown. */
  default long totalBytes() throws IOException {
    return 0;
  }
}
