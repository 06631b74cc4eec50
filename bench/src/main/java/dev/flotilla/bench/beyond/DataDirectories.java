package dev.flotilla.bench.beyond;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures and copies the data directories of nodes, for the benchmark of data beyond the size of
 * memory.
 */
final class DataDirectories {
  private DataDirectories() {}

  /**
   * Returns the total size of a directory's files. Hard-linked files are counted once, and
   * concurrently deleted files are skipped.
   */
  static long bytes(Path directory) throws IOException {
    Map<Object, Long> sizes = new HashMap<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            sizes.put(attributes.fileKey(), attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            return e instanceof NoSuchFileException
                ? FileVisitResult.CONTINUE
                : super.visitFileFailed(file, e);
          }
        });
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * Copies the data of stopped nodes. RocksDB's SST files are immutable, so they are hard-linked.
   */
  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path copy = to.resolve(from.relativize(file));
        if (file.toString().endsWith(".sst")) {
          Files.createLink(copy, file);
        } else {
          Files.copy(file, copy);
        }
      }
    }
  }
}
