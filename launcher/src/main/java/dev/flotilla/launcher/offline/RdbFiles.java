package dev.flotilla.launcher.offline;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.transfer.file.InputFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Finds the RDB files among the targets of a restore, and identifies them. */
public record RdbFiles(List<Path> paths) {
  /** An RDB file and a gzip file both have their checksum within this many bytes of their end. */
  private static final int TAIL_BYTES = 1 << 20;

  /**
   * Returns empty if the one target is something else, such as a backup. A folder without backups
   * stands for its files {@code *.rdb} and {@code *.rdb.gz}, in the order of their names.
   */
  public static Optional<RdbFiles> of(List<String> targets) throws IOException {
    List<Path> paths = new ArrayList<>();
    for (String target : targets) {
      List<Path> found = target.isBlank() ? List.of() : find(Path.of(target).toAbsolutePath());
      if (found.isEmpty() && targets.size() > 1) {
        throw CommandFailure.usage(
            target + " is not an RDB file.", "Name one backup, or any number of RDB files.");
      }
      paths.addAll(found);
    }
    return paths.isEmpty() ? Optional.empty() : Optional.of(new RdbFiles(paths));
  }

  private static List<Path> find(Path path) throws IOException {
    if (Files.isRegularFile(path)) {
      return hasRdbContent(path) ? List.of(path) : List.of();
    }
    if (!Files.isDirectory(path)) {
      if (hasRdbName(path) && !path.toString().contains("/s3:/")) {
        throw CommandFailure.failed("There is no regular file " + path + ".", "");
      }
      return List.of();
    }
    try (Stream<Path> listing = Files.list(path)) {
      List<Path> entries = listing.sorted().toList();
      return entries.stream()
              .map(RdbFiles::name)
              .anyMatch(ObjectNames.GENERATION.asMatchPredicate())
          ? List.of()
          : entries.stream().filter(RdbFiles::hasRdbName).toList();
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

  /** Includes a fingerprint, so that a repeated restore notices other files with the same names. */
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
