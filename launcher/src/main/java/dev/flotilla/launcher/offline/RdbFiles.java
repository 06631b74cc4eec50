package dev.flotilla.launcher.offline;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.restore.RestoreRefusedException;
import dev.flotilla.common.text.ForeignFormats;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.transfer.file.InputFile;
import dev.flotilla.transfer.rdb.AppendOnlyFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** The Redis RDB files that the arguments of {@code flotilla restore} refer to. */
public record RdbFiles(List<Path> paths) {
  /** The trailing bytes that are fingerprinted, which include an RDB or gzip file's checksum. */
  private static final int TAIL_BYTES = 1 << 20;

  /**
   * Resolves the arguments to RDB files, or returns empty if the only argument is something else,
   * such as a backup location. A directory without backups expands to its {@code *.rdb} and {@code
   * *.rdb.gz} files in name order.
   *
   * @param partial whether to accept a directory that also has append-only files
   * @throws RestoreRefusedException if a directory has append-only files that are not accepted
   */
  public static Optional<RdbFiles> of(
      List<String> locations, boolean partial, Consumer<String> warnings) throws IOException {
    List<Path> paths = new ArrayList<>();
    for (String location : locations) {
      List<Path> found =
          location.isBlank()
              ? List.of()
              : find(Path.of(location).toAbsolutePath(), partial, warnings);
      if (found.isEmpty() && locations.size() > 1) {
        throw CommandFailure.usage(
            location + " is not an RDB file.", "Name one backup, or any number of RDB files.");
      }
      paths.addAll(found);
    }
    return paths.isEmpty() ? Optional.empty() : Optional.of(new RdbFiles(paths));
  }

  private static List<Path> find(Path path, boolean partial, Consumer<String> warnings)
      throws IOException {
    if (Files.isRegularFile(path)) {
      if (!hasRdbContent(path)) {
        return List.of();
      }
      AppendOnlyFiles.warnIfNewerThan(path).ifPresent(warnings);
      return List.of(path);
    }
    if (!Files.isDirectory(path)) {
      // An s3:// URL contains "/s3:/" once it has been made an absolute path.
      if (hasRdbName(path) && !path.toString().contains("/s3:/")) {
        throw CommandFailure.failed("There is no regular file " + path + ".", "");
      }
      return List.of();
    }
    try (Stream<Path> listing = Files.list(path)) {
      // A backup location is recognised by its generation directories.
      List<Path> entries = listing.sorted().toList();
      if (entries.stream()
          .map(RdbFiles::name)
          .anyMatch(ObjectNames.GENERATION.asMatchPredicate())) {
        return List.of();
      }
      List<Path> files = entries.stream().filter(RdbFiles::hasRdbName).toList();
      Optional<Path> appendOnly = AppendOnlyFiles.find(path);
      if (appendOnly.isPresent() && (!partial || files.isEmpty())) {
        throw new RestoreRefusedException(
            appendOnly.get()
                + " holds Redis's append-only log, which is not read, and may have writes that no RDB file has",
            ForeignFormats.AOF_ADVICE
                + (files.isEmpty() ? "." : ". --partial accepts the state of the RDB files."));
      }
      appendOnly.map(AppendOnlyFiles::warning).ifPresent(warnings);
      return files;
    }
  }

  private static boolean hasRdbContent(Path file) throws IOException {
    try (InputFile input = RdbFileSequence.open(file)) {
      return input.isRdb();
    }
  }

  private static boolean hasRdbName(Path file) {
    return name(file).endsWith(".rdb") || name(file).endsWith(".rdb.gz");
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  /**
   * Describes the files. The description includes a content fingerprint, so that a resumed restore
   * detects different files with the same names.
   */
  String description() throws IOException {
    CRC32C fingerprint = new CRC32C();
    for (Path path : paths) {
      try (InputStream in = Files.newInputStream(path)) {
        in.skipNBytes(Math.max(0, Files.size(path) - TAIL_BYTES));
        fingerprint.update(in.readNBytes(TAIL_BYTES));
      }
    }
    return "%s with the fingerprint %08x"
        .formatted(
            paths.size() == 1 ? "an RDB file" : paths.size() + " RDB files",
            fingerprint.getValue());
  }
}
