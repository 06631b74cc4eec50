package dev.flotilla.backup.storage;

import dev.flotilla.raft.env.SystemFiles;
import java.util.Arrays;

/** Recognizes the files that file systems, file managers and S3 browsers add to a target. */
public final class IgnoredFiles {
  private IgnoredFiles() {}

  /** Returns whether listings must omit the name, which is relative to the backup location. */
  public static boolean matches(String name) {
    return name.startsWith("/")
        || name.endsWith("_$folder$")
        || Arrays.stream(name.split("/")).anyMatch(SystemFiles::isSystemFile);
  }
}
