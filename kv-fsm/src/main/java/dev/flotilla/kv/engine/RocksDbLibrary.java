package dev.flotilla.kv.engine;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Caches RocksDB's native library in a fixed directory. By default RocksDB copies it to the
 * temporary directory at each start, which leaks 17 MB per killed process and fails if that
 * directory is mounted {@code noexec}.
 */
public final class RocksDbLibrary {
  private static final String LOCK = "LOCK";

  private static @Nullable Path loadedFrom;

  private RocksDbLibrary() {}

  /**
   * Loads the library, once per process, from the first usable directory, and returns that
   * directory. If none is usable, the exception's message gives the reason for each.
   */
  public static synchronized Path load(List<Path> directories) throws IOException {
    if (loadedFrom != null) {
      return loadedFrom;
    }
    List<String> problems = new ArrayList<>();
    for (Path directory : directories) {
      try {
        ensureExtracted(directory);
        RocksDB.loadLibrary(List.of(directory.toAbsolutePath().toString()));
        loadedFrom = directory;
        return directory;
      } catch (IOException | UnsatisfiedLinkError e) {
        problems.add(directory + ": " + e);
      }
    }
    throw new IOException(
        "RocksDB's native library cannot be loaded; a folder must be writable and not mounted"
            + " noexec: "
            + String.join("; ", problems));
  }

  /** Returns the library's file, after extracting it from the jar if it is missing or corrupt. */
  static synchronized Path ensureExtracted(Path directory) throws IOException {
    String name = Environment.getJniLibraryFileName("rocksdb");
    // RocksDB.loadLibrary expects a different file name than the one in the jar.
    Path library = directory.resolve(Environment.getJniLibraryFileName("rocksdbjni"));
    try (JarFile jar = jar()) {
      ZipEntry entry = jar.getEntry(name);
      if (entry == null) {
        throw new IOException(jar.getName() + " has no library for this system: " + name);
      }
      if (isCopyOf(entry, library)) {
        return library;
      }
      Files.createDirectories(directory);
      // Serializes concurrent starts. The lock is released when the process exits.
      try (FileChannel channel =
              FileChannel.open(
                  directory.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
          FileLock _ = channel.lock()) {
        if (!isCopyOf(entry, library)) {
          Path next = directory.resolve("next");
          try (InputStream content = jar.getInputStream(entry)) {
            Files.copy(content, next, StandardCopyOption.REPLACE_EXISTING);
          }
          // The rename does not affect a process that has loaded the old file.
          Files.move(next, library, StandardCopyOption.ATOMIC_MOVE);
        }
      }
    }
    return library;
  }

  private static JarFile jar() throws IOException {
    try {
      return new JarFile(
          new File(RocksDB.class.getProtectionDomain().getCodeSource().getLocation().toURI()));
    } catch (URISyntaxException e) {
      throw new IOException("the path of RocksDB's jar is not a valid URI", e);
    }
  }

  private static boolean isCopyOf(ZipEntry entry, Path file) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) != entry.getSize()) {
      return false;
    }
    CRC32 checksum = new CRC32();
    try (InputStream content = new CheckedInputStream(Files.newInputStream(file), checksum)) {
      byte[] buffer = new byte[1 << 16];
      while (content.read(buffer) >= 0) {
        // The stream updates the checksum.
      }
    }
    return checksum.getValue() == entry.getCrc();
  }
}
