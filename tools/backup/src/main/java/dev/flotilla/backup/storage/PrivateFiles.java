package dev.flotilla.backup.storage;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Creates files and directories that only their owner can read, regardless of the umask. Anything
 * that root creates in another user's directory is given to that user, so that a service running as
 * that user can still access it.
 */
public final class PrivateFiles {
  private static final Set<PosixFilePermission> DIRECTORY_PERMISSIONS =
      PosixFilePermissions.fromString("rwx------");
  private static final Set<PosixFilePermission> FILE_PERMISSIONS =
      PosixFilePermissions.fromString("rw-------");

  private static final int ROOT_UID = 0;
  private static final int OTHERS_WRITE = 2;

  private PrivateFiles() {}

  /** Durably creates the missing directories of a path, leaving existing ones unchanged. */
  public static void createDirectories(Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath();
    if (!Files.isDirectory(absolute)) {
      createDirectories(parent(absolute));
      createDirectory(absolute);
    }
  }

  /** Durably creates one directory, unless it exists. */
  static void createDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    try {
      Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(DIRECTORY_PERMISSIONS));
    } catch (FileAlreadyExistsException e) {
      if (!Files.isDirectory(directory)) {
        throw new IOException(directory + " is not a folder", e);
      }
      return;
    }
    var _ = inheritOwner(directory);
    sync(parent(directory));
  }

  /** Creates a file, failing if it exists. The caller should then call {@link #inheritOwner}. */
  public static FileChannel createFile(Path file) throws IOException {
    return FileChannel.open(
        file,
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
        PosixFilePermissions.asFileAttribute(FILE_PERMISSIONS));
  }

  /**
   * Changes a new file's owner to the owner of its directory, unless the directory is
   * world-writable or belongs to root.
   *
   * @return false if the directory's owner is left without access, because only root can change
   *     ownership
   */
  public static boolean inheritOwner(Path file) throws IOException {
    Map<String, Object> directory = Files.readAttributes(parent(file), "unix:uid,gid,mode");
    Object owner = Objects.requireNonNull(directory.get("uid"));
    if (owner.equals(ROOT_UID)
        || ((int) Objects.requireNonNull(directory.get("mode")) & OTHERS_WRITE) != 0
        || owner.equals(Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS))) {
      return true;
    }
    try {
      Files.setAttribute(file, "unix:uid", owner, NOFOLLOW_LINKS);
      Files.setAttribute(file, "unix:gid", directory.get("gid"), NOFOLLOW_LINKS);
      return true;
    } catch (FileSystemException _) {
      return owner.equals(Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS));
    }
  }

  /** Restricts a directory to its owner, in case an earlier release or a copy left it open. */
  public static void restrictToOwner(Path directory) throws IOException {
    try {
      if (!Files.isSymbolicLink(directory)
          && !Files.getPosixFilePermissions(directory).equals(DIRECTORY_PERMISSIONS)) {
        Files.setPosixFilePermissions(directory, DIRECTORY_PERMISSIONS);
      }
    } catch (FileSystemException _) {
      // Some network file systems have no permission bits, and only the owner may change them.
    }
  }

  /** Makes the directory's entries durable. */
  public static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  private static Path parent(Path path) {
    return Objects.requireNonNull(path.toAbsolutePath().getParent());
  }
}
