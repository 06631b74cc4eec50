package dev.flotilla.backup.storage;

import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.NioDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;

/**
 * A folder as a target. An object is written under a temporary name, synced and renamed. What an
 * interrupted write leaves is listed with the suffix {@link #UNFINISHED}, so that pruning finds it.
 */
public final class FolderTarget implements Target {
  public static final String UNFINISHED = ".tmp";

  private final Path root;

  /** Shared while a call uses a folder, and exclusive while empty folders are deleted. */
  private final ReadWriteLock folderUse = new ReentrantReadWriteLock();

  /** The folder is created by the first write. */
  public FolderTarget(Path root) {
    this.root = root.toAbsolutePath().normalize();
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
    NioDisk disk = disk();
    String folder = DiskFiles.parent(name);
    // One at a time, so that nobody writes into a folder that is not durable yet.
    synchronized (this) {
      disk.createDirectories(folder);
    }
    try {
      DiskFiles.write(disk, name + UNFINISHED, ByteBuffer.wrap(content));
      disk.rename(name + UNFINISHED, name);
    } catch (IOException e) {
      DiskFiles.closeAfter(e, () -> disk.delete(name + UNFINISHED));
      throw e;
    }
    disk.syncDirectory(folder);
  }

  /** Backups hold all data and the hashes of passwords, so a new folder is its owner's alone. */
  private synchronized NioDisk disk() throws IOException {
    boolean existed = Files.exists(root);
    NioDisk disk = new NioDisk(root);
    if (!existed) {
      Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
    }
    return disk;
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
      return Optional.empty();
    }
  }

  @Override
  public List<Listed> list(String folder) throws IOException {
    if (isAbsent()) {
      return List.of();
    }
    Path top = root.toRealPath();
    List<Listed> found = new ArrayList<>();
    Files.walkFileTree(
        top.resolve(folder),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            found.add(new Listed(top.relativize(file).toString(), attributes.size()));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) { // a writer may delete it meanwhile
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    found.sort(Comparator.comparing(Listed::name));
    return found;
  }

  @Override
  public List<String> folders() throws IOException {
    if (isAbsent()) {
      return List.of();
    }
    try (Stream<Path> children = Files.list(root)) {
      return children
          .filter(Files::isDirectory)
          .map(child -> String.valueOf(child.getFileName()))
          .sorted()
          .toList();
    }
  }

  private boolean isAbsent() throws IOException {
    if (Files.isRegularFile(root)) {
      throw new IOException("it is a file, not a folder");
    }
    return Files.notExists(root);
  }

  @Override
  public void delete(String name) throws IOException {
    String folder = DiskFiles.parent(name);
    folderUse.readLock().lock();
    try {
      if (!Files.deleteIfExists(root.resolve(name))) {
        return;
      }
      disk().syncDirectory(folder);
      try (Stream<Path> left = Files.list(root.resolve(folder))) {
        if (left.findAny().isPresent()) {
          return;
        }
      }
    } finally {
      folderUse.readLock().unlock();
    }
    deleteEmptyFolders(folder);
  }

  private void deleteEmptyFolders(String innermost) throws IOException {
    folderUse.writeLock().lock();
    try {
      for (String folder = innermost; !folder.isEmpty(); folder = DiskFiles.parent(folder)) {
        Files.deleteIfExists(root.resolve(folder));
      }
    } catch (DirectoryNotEmptyException _) {
      // This folder and those around it are still in use.
    } finally {
      folderUse.writeLock().unlock();
    }
  }

  @Override
  public String location() {
    return root.toString();
  }
}
