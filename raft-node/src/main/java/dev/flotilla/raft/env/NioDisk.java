package dev.flotilla.raft.env;

import static dev.flotilla.raft.env.TransientErrors.RETRY;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.SyncFailedException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A {@link Disk} backed by a directory of the local file system. Each file may be used by one
 * thread at a time. An operation waits while it fails with a {@link StorageError#TRANSIENT} error.
 *
 * <p>Threads that use this class must never be interrupted: an interrupt closes the channel for all
 * its users, and the log cannot continue after that (hazard H38 in docs/internals/hazards.md).
 */
public final class NioDisk implements Disk {
  private final Path root;

  /** Creates the node's directory and its missing parents durably. */
  public NioDisk(Path root) throws IOException {
    this.root = root.toAbsolutePath().normalize();
    createWithParents(this.root);
  }

  public Path root() {
    return root;
  }

  /** Returns the absolute path for libraries, and throws if it leads out of the directory. */
  public Path resolve(String path) {
    if (path.isEmpty()) {
      return root;
    }
    for (String name : path.split("/", -1)) {
      if (name.isEmpty() || name.equals(".") || name.equals("..")) {
        throw new IllegalArgumentException("path '" + path + "' leads out of the disk");
      }
    }
    return root.resolve(path);
  }

  @Override
  public DiskFile open(String path, OpenMode mode) throws IOException {
    Path file = resolveBelowRoot(path);
    if (Files.isDirectory(file)) {
      throw new IOException(path + " is a folder");
    }
    Set<StandardOpenOption> options =
        switch (mode) {
          case READ -> Set.of(StandardOpenOption.READ);
          case READ_WRITE -> Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
          case CREATE_NEW ->
              Set.of(
                  StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
        };
    return new NioDiskFile(RETRY.call(() -> FileChannel.open(file, options)));
  }

  @Override
  public boolean exists(String path) throws IOException {
    Path file = resolve(path);
    return RETRY.call(() -> exists(file));
  }

  /** {@link Files#exists} takes any error for a missing file, which would look like lost data. */
  private static boolean exists(Path file) throws IOException {
    try {
      file.getFileSystem().provider().checkAccess(file);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      Path parent = file.getParent();
      if (parent != null && Files.isRegularFile(parent)) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public List<String> list(String directory) throws IOException {
    return RETRY.call(() -> listOnce(directory));
  }

  private List<String> listOnce(String directory) throws IOException {
    try (Stream<Path> names = Files.list(resolve(directory))) {
      return names.map(path -> String.valueOf(path.getFileName())).sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (NotDirectoryException e) {
      throw new IOException(directory + " is not a folder", e);
    } catch (UncheckedIOException e) {
      throw new IOException("cannot list " + directory, e.getCause());
    }
  }

  @Override
  public void createDirectories(String directory) throws IOException {
    createWithParents(resolve(directory));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Path source = resolveBelowRoot(from);
    Path target = resolveBelowRoot(to);
    if (Files.isDirectory(source) && Files.exists(target)) {
      throw new FileAlreadyExistsException(to);
    }
    var _ = RETRY.call(() -> Files.move(source, target, StandardCopyOption.ATOMIC_MOVE));
  }

  @Override
  public void delete(String path) throws IOException {
    try {
      var _ = RETRY.call(() -> Files.deleteIfExists(resolveBelowRoot(path)));
    } catch (DirectoryNotEmptyException e) {
      throw new IOException(path + " is not empty", e);
    }
  }

  @Override
  public void deleteRecursively(String directory) throws IOException {
    Path tree = resolveBelowRoot(directory);
    var _ =
        RETRY.call(() -> {
          FileTree.delete(tree);
          return tree;
        });
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    force(resolve(directory));
  }

  @Override
  public long usableBytes() throws IOException {
    // A FileStore reads the mount table, for which a file descriptor may be lacking. So it is only
    // asked to tell a full disk from an error.
    long usable = root.toFile().getUsableSpace();
    return usable > 0 ? usable : Files.getFileStore(root).getUsableSpace();
  }

  @Override
  public long totalBytes() {
    // Avoid FileStore, which reads the mount table on every lookup.
    var dir = root.toFile();
    return dir.getTotalSpace() - dir.getFreeSpace() + dir.getUsableSpace();
  }

  private Path resolveBelowRoot(String path) {
    if (path.isEmpty()) {
      throw new IllegalArgumentException("the disk's own folder cannot be used like this");
    }
    return resolve(path);
  }

  private static void createWithParents(Path directory) throws IOException {
    Deque<Path> missing = new ArrayDeque<>();
    for (Path ancestor = directory;
        ancestor != null && !Files.isDirectory(ancestor);
        ancestor = ancestor.getParent()) {
      // Check again, because another thread may have created the directory meanwhile.
      if (Files.exists(ancestor) && !Files.isDirectory(ancestor)) {
        throw new FileAlreadyExistsException(ancestor + " is a file, not a folder");
      }
      missing.push(ancestor);
    }
    for (Path dir : missing) {
      try {
        var _ = RETRY.call(() -> Files.createDirectory(dir));
      } catch (FileAlreadyExistsException e) {
        // Another node of this process may have created the common parent meanwhile.
        if (!Files.isDirectory(dir)) {
          throw e;
        }
      }
      Path parent = dir.getParent();
      if (parent != null) {
        force(parent);
      }
    }
  }

  /** Syncs a directory. On Linux a directory can be opened for reading and fsynced like a file. */
  private static void force(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new FileNotFoundException(directory + " is not a folder");
    }
    try (FileChannel channel = RETRY.call(() -> FileChannel.open(directory))) {
      force(channel, /* metadata= */ true);
    }
  }

  /** Syncs a file, and marks a failure as that of an fsync for {@link StorageError}. */
  public static void force(FileChannel channel, boolean metadata) throws SyncFailedException {
    try {
      channel.force(metadata);
    } catch (IOException e) {
      throw (SyncFailedException) new SyncFailedException(e.getMessage()).initCause(e);
    }
  }
}
