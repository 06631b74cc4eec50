package dev.flotilla.backup.storage;

import dev.flotilla.raft.env.SystemFiles;
import java.util.Arrays;

/** What file systems, file managers and S3 browsers put into a target. */
public final class ForeignFiles {
  private ForeignFiles() {}

  /** Whether listings must leave out this file or folder, whose name is relative to the target. */
  public static boolean includes(String name) {
    return name.startsWith("/")
        || name.endsWith("_$folder$")
        || Arrays.stream(name.split("/")).anyMatch(SystemFiles::includes);
  }
}
