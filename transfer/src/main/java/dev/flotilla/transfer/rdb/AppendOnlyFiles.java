package dev.flotilla.transfer.rdb;

import dev.flotilla.text.ForeignFormats;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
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

  /** Returns the entry that is an append-only file, a manifest, or a directory with a manifest. */
  public static Optional<Path> find(Path directory) throws IOException {
    for (Path entry : list(directory)) {
      if (Files.isDirectory(entry)
          ? entry.endsWith("appendonlydir") || hasManifest(entry)
          : isAppendOnly(entry)) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  /** Returns a warning if the append-only files beside an RDB file were written after it. */
  public static Optional<String> warnIfNewerThan(Path rdb) throws IOException {
    Path directory = rdb.toAbsolutePath().getParent();
    Path found = directory == null ? null : find(directory).orElse(null);
    if (found != null && Files.isRegularFile(rdb)) {
      for (Path file : Files.isDirectory(found) ? list(found) : List.of(found)) {
        if (Files.getLastModifiedTime(file).compareTo(Files.getLastModifiedTime(rdb)) > 0) {
          return Optional.of(warning(found));
        }
      }
    }
    return Optional.empty();
  }

  public static String warning(Path found) {
    return "warning: %s is left out, although Redis's append-only files may have later writes. %s."
        .formatted(found, ForeignFormats.AOF_ADVICE);
  }

  private static boolean hasManifest(Path directory) throws IOException {
    for (Path file : list(directory)) {
      if (file.toString().endsWith(".manifest") && isAppendOnly(file)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isAppendOnly(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    if (file.toString().endsWith(".aof")) {
      return true;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return ForeignFormats.isAppendOnlyFile(in.readNBytes(ForeignFormats.HEAD_BYTES));
    } catch (AccessDeniedException | NoSuchFileException e) {
      return file.toString().endsWith(".aof.manifest");
    }
  }

  /** Lists a directory, or nothing if access is denied, as it is to a volume's lost+found. */
  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (AccessDeniedException | NoSuchFileException e) {
      return List.of();
    }
  }
}
