package dev.flotilla.backup.storage;

import dev.flotilla.raft.env.SystemFiles;
import java.util.Arrays;

/**
 * Recognizes the files that file systems, file managers and S3 browsers add to a backup directory
 * or bucket.
 */
public final class IgnoredFiles {
  private IgnoredFiles() {}

  /**
   * Returns whether listings must omit the file or directory, whose name is relative to the backup
   * location.
   */
  public static boolean matches(String name) {
    return name.startsWith("/")
        || name.endsWith("_$folder$")
        || Arrays.stream(name.split("/")).anyMatch(SystemFiles::isSystemFile);
  }
}
