package dev.flotilla.backup.storage;

import dev.flotilla.raft.env.AtomicFile;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;

/**
 * A {@link Target} in a file system directory, following symbolic links. An object is written under
 * a temporary name, synced and renamed. The remains of an interrupted write are listed with the
 * suffix {@link #TEMP_SUFFIX}, so that pruning finds and deletes them. Objects contain user data,
 * so only their owner may read them ({@link PrivateFiles}).
 */
public final class DirectoryTarget implements Target {
  public static final String TEMP_SUFFIX = ".tmp";

  /** Up to this depth a broken link fails a listing, because it may hide a whole directory. */
  private static final int MAX_DIRECTORY_LINK_DEPTH = 2;

  private final Path root;
  private final boolean recreateIfMissing;
  private volatile boolean rootSeen;

  /** The lock is shared while a directory is used, and exclusive to delete empty ones. */
  private final ReadWriteLock directoryLock = new ReentrantReadWriteLock();

  /** The first write creates the directory. If it disappears later, every call fails. */
  public DirectoryTarget(Path root) {
    this(root, /* recreateIfMissing= */ false);
  }

  /** With {@code recreateIfMissing}, a directory that has disappeared counts as empty. */
  public DirectoryTarget(Path root, boolean recreateIfMissing) {
    this.root = root.toAbsolutePath().normalize();
    this.recreateIfMissing = recreateIfMissing;
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    directoryLock.readLock().lock();
    try {
      write(name, content);
    } finally {
      directoryLock.readLock().unlock();
    }
  }

  private void write(String name, byte[] content) throws IOException {
    Path directory = createDirectories(DiskFiles.parent(name));
    Path file = root.resolve(name);
    try (AtomicFile next =
        new AtomicFile(file, root.resolve(name + TEMP_SUFFIX), AtomicFile.PRIVATE)) {
      FileChannel out = next.channel();
      // Give the file to the directory's owner. Only root can give a file to another user.
      if (!PrivateFiles.inheritOwner(next.temporary())) {
        throw new IOException(
            "%s belongs to %s, who could not read this user's files. Run the command as that user or as root"
                .formatted(directory, Files.getOwner(directory)));
      }
      // The target may be on a node's disk.
      for (int at = 0; at < content.length; ) {
        int bytes = Math.min(DiskFile.BYTES_PER_SYNC, content.length - at);
        at += out.write(ByteBuffer.wrap(content, at, bytes));
        if (at < content.length) {
          out.force(false);
        }
      }
      next.commit();
    } catch (IOException e) {
      throw Files.exists(file) ? protectedIfDenied(e) : e;
    }
  }

  /** Synchronized so that no thread writes into a directory that is not yet durable. */
  private synchronized Path createDirectories(String directory) throws IOException {
    if (!checkRootExists()) {
      PrivateFiles.createDirectories(root);
      rootSeen = true;
    }
    Path path = root;
    if (!directory.isEmpty()) {
      for (Path name : Path.of(directory)) {
        boolean top = path.equals(root);
        path = path.resolve(name);
        PrivateFiles.createDirectory(path);
        if (top) {
          PrivateFiles.restrictToOwner(path);
        }
      }
    }
    return path;
  }

  /** Reports a permission error as {@code PROTECTED}: the object may not be replaced or deleted. */
  private static IOException protectedIfDenied(IOException e) {
    boolean denied =
        e instanceof AccessDeniedException
            || (e instanceof FileSystemException system
                && "Operation not permitted".equals(system.getReason()));
    return denied
        ? new TargetException(
            TargetException.Kind.PROTECTED, "permission denied: " + e.getMessage(), e)
        : e;
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    Path file = root.resolve(name);
    try {
      if (Files.size(file) > MAX_OBJECT_BYTES) {
        throw new IOException(file + " is larger than any object of a backup");
      }
      return Optional.of(Files.readAllBytes(file));
    } catch (NoSuchFileException e) {
      var _ = checkRootExists();
      return Optional.empty();
    }
  }

  @Override
  public boolean has(String name) {
    return Files.isRegularFile(root.resolve(name));
  }

  @Override
  public List<ObjectInfo> list(String directory) throws IOException {
    if (!checkRootExists()) {
      return List.of();
    }
    List<ObjectInfo> found = new ArrayList<>();
    Files.walkFileTree(
        root.resolve(directory),
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path inner, BasicFileAttributes attributes) {
            return isSystemFile(inner) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Path name = root.relativize(file);
            if (isSystemFile(file)) {
              return FileVisitResult.CONTINUE;
            }
            if (attributes.isRegularFile()) {
              found.add(new ObjectInfo(name.toString(), attributes.size()));
            } else if (attributes.isSymbolicLink()
                && name.getNameCount() <= MAX_DIRECTORY_LINK_DEPTH) {
              throw brokenLinkException(file);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            // A writer may delete files during the listing.
            if (e instanceof NoSuchFileException
                || e instanceof FileSystemLoopException
                || isSystemFile(file)) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    // Fail if the root was moved during the listing, which is then incomplete.
    var _ = checkRootExists();
    found.sort(Comparator.comparing(ObjectInfo::name));
    return found;
  }

  /** Returns whether the file is one that a file system or file manager adds. */
  private boolean isSystemFile(Path file) {
    return IgnoredFiles.matches(root.relativize(file).toString());
  }

  /** Includes broken links, so that backups on a missing disk are not silently skipped. */
  @Override
  public List<String> directories() throws IOException {
    if (!checkRootExists()) {
      return List.of();
    }
    try (Stream<Path> children = Files.list(root)) {
      return children
          .filter(
              child -> !isSystemFile(child) && (Files.isDirectory(child) || isBrokenLink(child)))
          .map(child -> String.valueOf(child.getFileName()))
          .sorted()
          .toList();
    }
  }

  /** Returns false only if the next write may create the root. Throws if it has gone missing. */
  private boolean checkRootExists() throws IOException {
    try {
      if (!Files.readAttributes(root, BasicFileAttributes.class).isDirectory()) {
        throw new IOException("it is a file, not a folder");
      }
      rootSeen = true;
      return true;
    } catch (NoSuchFileException e) {
      if (rootSeen && !recreateIfMissing) {
        throw new IOException("the folder has vanished, as after an unmount", e);
      }
      for (Path path = root; path != null; path = path.getParent()) {
        if (isBrokenLink(path)) {
          throw brokenLinkException(path);
        }
      }
      return false;
    }
  }

  private static boolean isBrokenLink(Path path) {
    return Files.isSymbolicLink(path) && !Files.exists(path);
  }

  private static IOException brokenLinkException(Path link) throws IOException {
    return new IOException(
        "the link %s leads nowhere: %s is missing".formatted(link, Files.readSymbolicLink(link)));
  }

  @Override
  public void delete(String name) throws IOException {
    String directory = DiskFiles.parent(name);
    directoryLock.readLock().lock();
    try {
      if (!Files.deleteIfExists(root.resolve(name))) {
        var _ = checkRootExists();
        return;
      }
      PrivateFiles.sync(root.resolve(directory));
      try (Stream<Path> left = Files.list(root.resolve(directory))) {
        if (left.findAny().isPresent()) {
          return;
        }
      }
    } catch (IOException e) {
      throw protectedIfDenied(e);
    } finally {
      directoryLock.readLock().unlock();
    }
    deleteEmptyDirectories(directory);
  }

  private void deleteEmptyDirectories(String innermost) throws IOException {
    directoryLock.writeLock().lock();
    try {
      for (String directory = innermost;
          !directory.isEmpty()
              && Files.isDirectory(root.resolve(directory), LinkOption.NOFOLLOW_LINKS);
          directory = DiskFiles.parent(directory)) {
        Files.delete(root.resolve(directory));
      }
    } catch (FileSystemException _) {
      // The directory is not empty, or is a mount point.
    } finally {
      directoryLock.writeLock().unlock();
    }
  }

  @Override
  public String location() {
    return root.toString();
  }

  @Override
  public String canonicalLocation() {
    for (Path ancestor = root; ancestor != null; ancestor = ancestor.getParent()) {
      try {
        return ancestor.toRealPath().resolve(ancestor.relativize(root)).toString();
      } catch (IOException _) {
        // The path does not exist yet, so resolve its parent instead.
      }
    }
    return location();
  }
}
