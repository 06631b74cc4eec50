package dev.flotilla.test;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The folder, private to one user, that all test JVMs share. It has the unpacked servers, and a
 * folder {@code run-N} for each running one.
 *
 * <p>A JVM owns {@code run-N} while it locks byte N of the file {@code locks}, and every start
 * deletes the folders without an owner. Unlike a process id, a lock also means something to other
 * containers that share the folder.
 */
final class CacheDirectory {
  private static final Duration MAX_UNUSED = Duration.ofDays(30);

  /** These stay open, because closing any channel of a file releases all of the process's locks. */
  private static final Map<Path, FileChannel> LOCK_FILES = new HashMap<>();

  private final Path path;
  private final FileChannel locks;

  /** A folder for one server's data, which closing deletes. */
  record Run(Path path, FileLock lock) implements AutoCloseable {
    @Override
    public void close() {
      try (lock) {
        delete(path.toFile());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private CacheDirectory(Path path) throws IOException {
    this.path = path;
    synchronized (LOCK_FILES) {
      FileChannel open = LOCK_FILES.get(path);
      locks = open != null ? open : FileChannel.open(path.resolve("locks"), CREATE, WRITE);
      LOCK_FILES.put(path, locks);
    }
  }

  /** Returns the first usable folder. In a container, the user often has no home. */
  static CacheDirectory find(Properties properties, Map<String, String> environment)
      throws IOException {
    String chosen = properties.getProperty("flotilla.test.directory", "");
    List<Path> candidates = new ArrayList<>();
    if (chosen.isBlank()) {
      String usual = properties.getProperty("user.home") + "/.cache";
      candidates.add(Path.of(environment.getOrDefault("XDG_CACHE_HOME", usual), "flotilla-test"));
      candidates.removeIf(candidate -> !candidate.isAbsolute());
      String name = "flotilla-test-" + properties.getProperty("user.name");
      candidates.add(Path.of(properties.getProperty("java.io.tmpdir"), name));
    } else {
      candidates.add(Path.of(chosen, "flotilla-test"));
    }
    List<IOException> failures = new ArrayList<>();
    for (Path candidate : candidates) {
      try {
        return new CacheDirectory(prepare(candidate));
      } catch (IOException e) {
        failures.add(e);
      }
    }
    throw new IOException(
        "no folder is usable; name one with -Dflotilla.test.directory=FOLDER: " + failures);
  }

  private static Path prepare(Path folder) throws IOException {
    var ownerOnly = PosixFilePermissions.fromString("rwx------");
    Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(ownerOnly));
    Path probe = Files.createTempFile(folder, "probe", "");
    try {
      // The owner of the folder could replace the code that this user is about to run.
      if (!Files.getOwner(folder, NOFOLLOW_LINKS).equals(Files.getOwner(probe))) {
        throw new IOException(folder + " belongs to another user");
      }
      Files.setPosixFilePermissions(folder, ownerOnly);
      if (!probe.toFile().setExecutable(true) || !Files.isExecutable(probe)) {
        throw new IOException(folder + " is mounted noexec, so RocksDB cannot be loaded from it");
      }
    } finally {
      Files.delete(probe);
    }
    return folder.toRealPath();
  }

  /** Creates a folder for a server's data, and deletes those that earlier JVMs have left. */
  Run newRun() throws IOException {
    for (File folder : list("run-\\d{1,15}")) {
      long number = Long.parseLong(folder.getName().substring("run-".length()));
      try (FileLock abandoned = locks.tryLock(number, 1, /* shared= */ false)) {
        if (abandoned != null) {
          delete(folder);
        }
      } catch (OverlappingFileLockException expected) {
        // This JVM owns the folder.
      }
    }
    long number = ThreadLocalRandom.current().nextLong(1L << 48);
    FileLock lock = locks.tryLock(number, 1, /* shared= */ false);
    if (lock == null) {
      throw new IOException("another program has locked " + path.resolve("locks"));
    }
    return new Run(Files.createDirectory(path.resolve("run-" + number)), lock);
  }

  /** Returns the folder for the server with this checksum, and deletes long unused servers. */
  Path server(String checksum) throws IOException {
    Instant now = Instant.now();
    Path server = Files.createDirectories(path.resolve("server-" + checksum));
    Files.setLastModifiedTime(server, FileTime.from(now));
    for (File other : list("server-\\p{XDigit}+")) {
      if (other.lastModified() < now.minus(MAX_UNUSED).toEpochMilli()) {
        delete(other);
      }
    }
    return server;
  }

  private File[] list(String pattern) throws IOException {
    File[] files = path.toFile().listFiles(file -> file.getName().matches(pattern));
    if (files == null) {
      throw new IOException("cannot list " + path);
    }
    return files;
  }

  /** Ignores failures, because a server may still be stopping. The next start deletes the rest. */
  private static void delete(File file) {
    File[] children = Files.isSymbolicLink(file.toPath()) ? null : file.listFiles();
    if (children != null) {
      for (File child : children) {
        delete(child);
      }
    }
    file.delete();
  }
}
