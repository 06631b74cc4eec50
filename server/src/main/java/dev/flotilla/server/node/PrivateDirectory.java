package dev.flotilla.server.node;

import dev.flotilla.raft.env.SystemFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps a server's files private, all of which may contain users' data. The start script's umask
 * covers new files. A directory that the operator has made keeps its permissions, because it may be
 * shared, or managed by systemd or Kubernetes.
 */
public final class PrivateDirectory {
  private static final FileAttribute<Set<PosixFilePermission>> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  /** The names that a node of any release has used in its directory. */
  private static final Pattern NODE_FILES =
      Pattern.compile(
          "LOCK|(IDENTITY|LAYOUT)(\\.tmp)?|wal(\\.(reserved|staging|repaired))?"
              + "|groups|checkpoints|copies|kept|seeds|migration");

  /** The suffixes of a process's log, audit log and output, and of their rotated files. */
  private static final String LOG_SUFFIXES = "(\\.\\d+)?\\.(log|audit\\.jsonl|(restarted\\.)?out)";

  private static final int OWNER_AND_SPECIAL_BITS = 07700;
  private static final int GROUP_AND_OTHERS_BITS = 077;

  private PrivateDirectory() {}

  /** Creates the directory and any missing parents. Existing directories keep their permissions. */
  public static Path create(Path directory) throws IOException {
    return isPosix(directory)
        ? Files.createDirectories(directory, OWNER_ONLY)
        : Files.createDirectories(directory);
  }

  /** Closes a node's files to other users, as an earlier release or a copy may not have done. */
  static void tightenNodeFiles(Path directory) throws IOException {
    tightenEntries(directory, NODE_FILES);
  }

  /** Does the same for the logs of the processes with these names. */
  public static void tightenLogs(Path directory, Collection<String> names) throws IOException {
    String anyName = names.stream().map(Pattern::quote).collect(Collectors.joining("|"));
    tightenEntries(directory, Pattern.compile("(" + anyName + ")" + LOG_SUFFIXES));
  }

  private static void tightenEntries(Path directory, Pattern names) throws IOException {
    if (!isPosix(directory)) {
      return;
    }
    for (Path entry : list(directory)) {
      if (names.matcher(String.valueOf(entry.getFileName())).matches()) {
        // A link may put the log or the groups on another disk, in a directory of the operator's.
        boolean isLinkedDirectory = Files.isSymbolicLink(entry) && Files.isDirectory(entry);
        for (Path tree : isLinkedDirectory ? list(entry) : List.of(entry)) {
          tighten(tree);
        }
      }
    }
  }

  private static void tighten(Path tree) throws IOException {
    if (Files.isSymbolicLink(tree)
        || SystemFiles.isSystemFile(String.valueOf(tree.getFileName()))) {
      return;
    }
    try {
      int mode = (int) Files.getAttribute(tree, "unix:mode");
      if ((mode & GROUP_AND_OTHERS_BITS) != 0) {
        // The setgid bit stays, by which Kubernetes' fsGroup gives new files their group.
        Files.setAttribute(tree, "unix:mode", mode & OWNER_AND_SPECIAL_BITS);
      }
    } catch (FileSystemException _) {
      // The file is gone or another user's, or its file system has no permissions.
    }
    if (Files.isDirectory(tree)) {
      for (Path child : list(tree)) {
        tighten(child);
      }
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.toList();
    } catch (NoSuchFileException | AccessDeniedException _) {
      return List.of();
    }
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
