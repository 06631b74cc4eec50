package dev.flotilla.server.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates owner-only directories for data, logs and dumps, all of which may contain user data.
 * Files inside need no further protection.
 */
public final class PrivateDirectory {
  private static final FileAttribute<Set<PosixFilePermission>> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private PrivateDirectory() {}

  /** Creates the directory and any missing parents. Existing directories keep their permissions. */
  public static Path create(Path directory) throws IOException {
    return isPosix(directory)
        ? Files.createDirectories(directory, OWNER_ONLY)
        : Files.createDirectories(directory);
  }

  /** Returns whether every user of the machine can enter the directory. */
  public static boolean isWorldAccessible(Path directory) throws IOException {
    if (!isPosix(directory)) {
      return false;
    }
    for (Path current = directory.toRealPath(); current != null; current = current.getParent()) {
      if (!Files.getPosixFilePermissions(current).contains(PosixFilePermission.OTHERS_EXECUTE)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
