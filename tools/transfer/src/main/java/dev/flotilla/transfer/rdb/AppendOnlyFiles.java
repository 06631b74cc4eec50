package dev.flotilla.transfer.rdb;

import dev.flotilla.common.text.ForeignFormats;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the append-only files in a directory of Redis. A Redis that uses them ignores the RDB file
 * beside them, which may be much older. Their names are configurable, so the content is checked
 * too.
 */
public final class AppendOnlyFiles {
  private AppendOnlyFiles() {}

  /** Returns an entry that is an append-only file, a manifest, or a directory with a manifest. */
  public static Optional<Path> find(Path directory) {
    return findAll(directory).findFirst();
  }

  /** Returns a warning if append-only files beside an RDB file may have been written after it. */
  public static Optional<String> warnIfNewerThan(Path rdb) {
    Path directory = rdb.toAbsolutePath().getParent();
    return directory == null || !Files.isRegularFile(rdb)
        ? Optional.empty()
        : findAll(directory)
            .filter(found -> mayBeNewer(found, rdb))
            .findFirst()
            .map(AppendOnlyFiles::warning);
  }

  public static String warning(Path found) {
    return "warning: %s is left out, although Redis's append-only files may have later writes. %s."
        .formatted(found, ForeignFormats.AOF_ADVICE);
  }

  private static Stream<Path> findAll(Path directory) {
    return list(directory).stream()
        .filter(
            entry -> Files.isDirectory(entry) ? isAppendOnlyDirectory(entry) : isAppendOnly(entry));
  }

  private static boolean mayBeNewer(Path found, Path rdb) {
    try {
      for (Path file : Files.isDirectory(found) ? list(found) : List.of(found)) {
        if (Files.getLastModifiedTime(file).compareTo(Files.getLastModifiedTime(rdb)) > 0) {
          return true;
        }
      }
      return Files.isDirectory(found) && !Files.isReadable(found);
    } catch (IOException e) {
      return true; // a running Redis deletes files when it rewrites them
    }
  }

  /**
   * Redis 8.10 writes a BACKUP as append-only files into {@code backupdir}, but never loads them by
   * itself. If append-only files are off, the backup can leave their usual directory empty.
   */
  private static boolean isAppendOnlyDirectory(Path directory) {
    return directory.endsWith("appendonlydir")
        ? !Files.isReadable(directory) || !list(directory).isEmpty()
        : !directory.endsWith("backupdir") && hasManifest(directory);
  }

  private static boolean hasManifest(Path directory) {
    return list(directory).stream()
        .anyMatch(file -> file.toString().endsWith(".manifest") && isAppendOnly(file));
  }

  private static boolean isAppendOnly(Path file) {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    if (file.toString().endsWith(".aof")) {
      return true;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return ForeignFormats.isAppendOnlyFile(in.readNBytes(ForeignFormats.HEAD_BYTES));
    } catch (IOException e) {
      return file.toString().endsWith(".aof.manifest");
    }
  }

  /** Lists nothing after an error, since an unrelated directory must not fail an import. */
  private static List<Path> list(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }
}
