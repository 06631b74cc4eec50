package dev.flotilla.backup.storage;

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
import java.nio.file.StandardCopyOption;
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
 * A {@link Target} (backup storage location) in a file system directory, following symbolic links.
 * An object is written under a temporary name, synced and renamed. The remains of an interrupted
 * write are listed with the suffix {@link #UNFINISHED}, so that pruning finds them. Objects contain
 * user data, so only their owner may read them ({@link PrivateFiles}).
 */
public final class FolderTarget implements Target {
  public static final String UNFINISHED = ".tmp";

  /**
   * The depth up to which a broken link fails a listing, because it may hide a whole directory of
   * objects.
   */
  private static final int FOLDER_DEPTH = 2;

  private final Path root;
  private final boolean madeAgain;
  private volatile boolean seen;

  /**
   * Held in shared mode while a call uses a directory, and exclusively while empty directories are
   * deleted.
   */
  private final ReadWriteLock folderUse = new ReentrantReadWriteLock();

  /**
   * Creates a target whose directory is created by the first write. If the directory disappears
   * later, every call fails.
   */
  public FolderTarget(Path root) {
    this(root, false);
  }

  /**
   * Creates a target.
   *
   * @param madeAgain whether a directory that has disappeared is treated as empty instead of as an
   *     error
   */
  public FolderTarget(Path root, boolean madeAgain) {
    this.root = root.toAbsolutePath().normalize();
    this.madeAgain = madeAgain;
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    folderUse.readLock().lock();
    try {
      write(name, content);
    } finally {
      folderUse.readLock().unlock();
    }
  }

  private void write(String name, byte[] content) throws IOException {
    Path folder = createFolders(DiskFiles.parent(name));
    Path file = root.resolve(name);
    Path unfinished = root.resolve(name + UNFINISHED);
    try {
      Files.deleteIfExists(unfinished);
      try (FileChannel out = PrivateFiles.createFile(unfinished)) {
        if (!PrivateFiles.handOver(unfinished)) {
          throw new IOException(
              "%s belongs to %s, who could not read this user's files. Run the command as that user or as root"
                  .formatted(folder, Files.getOwner(folder)));
        }
        for (ByteBuffer rest = ByteBuffer.wrap(content); rest.hasRemaining(); ) {
          out.write(rest);
        }
        out.force(true);
      }
      Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      DiskFiles.closeAfter(e, () -> Files.deleteIfExists(unfinished));
      throw Files.exists(file) ? protectedIfDenied(e) : e;
    }
    PrivateFiles.sync(folder);
  }

  /**
   * Creates a directory and its parents. Synchronized so that no thread writes into a directory
   * that is not yet durable.
   */
  private synchronized Path createFolders(String folder) throws IOException {
    if (!exists()) {
      PrivateFiles.createFolders(root);
      seen = true;
    }
    Path at = root;
    if (!folder.isEmpty()) {
      for (Path name : Path.of(folder)) {
        boolean top = at.equals(root);
        at = at.resolve(name);
        PrivateFiles.createFolder(at);
        if (top) {
          PrivateFiles.restrict(at);
        }
      }
    }
    return at;
  }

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
      var _ = exists();
      return Optional.empty();
    }
  }

  @Override
  public boolean has(String name) {
    return Files.isRegularFile(root.resolve(name));
  }

  @Override
  public List<Listed> list(String folder) throws IOException {
    if (!exists()) {
      return List.of();
    }
    List<Listed> found = new ArrayList<>();
    Files.walkFileTree(
        root.resolve(folder),
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path inner, BasicFileAttributes attributes) {
            return isForeign(inner) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Path name = root.relativize(file);
            if (isForeign(file)) {
              return FileVisitResult.CONTINUE;
            }
            if (attributes.isRegularFile()) {
              found.add(new Listed(name.toString(), attributes.size()));
            } else if (attributes.isSymbolicLink() && name.getNameCount() <= FOLDER_DEPTH) {
              throw leadsNowhere(file);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            // A writer may delete files during the listing.
            if (e instanceof NoSuchFileException
                || e instanceof FileSystemLoopException
                || isForeign(file)) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    var _ = exists(); // Fails if the root was moved during the listing, which is then incomplete.
    found.sort(Comparator.comparing(Listed::name));
    return found;
  }

  private boolean isForeign(Path file) {
    return ForeignFiles.includes(root.relativize(file).toString());
  }

  /**
   * Returns the top-level directories. Broken links are included, so that backups on a missing disk
   * are not silently skipped.
   */
  @Override
  public List<String> folders() throws IOException {
    if (!exists()) {
      return List.of();
    }
    try (Stream<Path> children = Files.list(root)) {
      return children
          .filter(child -> !isForeign(child) && (Files.isDirectory(child) || isBrokenLink(child)))
          .map(child -> String.valueOf(child.getFileName()))
          .sorted()
          .toList();
    }
  }

  /**
   * Returns whether the root directory exists. Returns false only if the next write may create it,
   * and throws if it is unexpectedly missing.
   */
  private boolean exists() throws IOException {
    try {
      if (!Files.readAttributes(root, BasicFileAttributes.class).isDirectory()) {
        throw new IOException("it is a file, not a folder");
      }
      seen = true;
      return true;
    } catch (NoSuchFileException e) {
      if (seen && !madeAgain) {
        throw new IOException("the folder has vanished, as after an unmount", e);
      }
      for (Path at = root; at != null; at = at.getParent()) {
        if (isBrokenLink(at)) {
          throw leadsNowhere(at);
        }
      }
      return false;
    }
  }

  private static boolean isBrokenLink(Path path) {
    return Files.isSymbolicLink(path) && !Files.exists(path);
  }

  private static IOException leadsNowhere(Path link) throws IOException {
    return new IOException(
        "the link %s leads nowhere: %s is missing".formatted(link, Files.readSymbolicLink(link)));
  }

  @Override
  public void delete(String name) throws IOException {
    String folder = DiskFiles.parent(name);
    folderUse.readLock().lock();
    try {
      if (!Files.deleteIfExists(root.resolve(name))) {
        var _ = exists();
        return;
      }
      PrivateFiles.sync(root.resolve(folder));
      try (Stream<Path> left = Files.list(root.resolve(folder))) {
        if (left.findAny().isPresent()) {
          return;
        }
      }
    } catch (IOException e) {
      throw protectedIfDenied(e);
    } finally {
      folderUse.readLock().unlock();
    }
    deleteEmptyFolders(folder);
  }

  private void deleteEmptyFolders(String innermost) throws IOException {
    folderUse.writeLock().lock();
    try {
      for (String folder = innermost;
          !folder.isEmpty() && Files.isDirectory(root.resolve(folder), LinkOption.NOFOLLOW_LINKS);
          folder = DiskFiles.parent(folder)) {
        Files.delete(root.resolve(folder));
      }
    } catch (FileSystemException _) {
      // The directory is not empty, or is a mount point.
    } finally {
      folderUse.writeLock().unlock();
    }
  }

  @Override
  public String location() {
    return root.toString();
  }

  @Override
  public String place() {
    for (Path known = root; known != null; known = known.getParent()) {
      try {
        return known.toRealPath().resolve(known.relativize(root)).toString();
      } catch (IOException _) {
        // The path does not exist yet, so resolve its parent instead.
      }
    }
    return location();
  }
}
