package dev.flotilla.system.upgrade;

import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The data directories in {@code formats}, which the script {@code record} there has made. */
final class RecordedData {
  private RecordedData() {}

  /**
   * Unpacks a recording and returns its data directory. The responses recorded from that release
   * are next to the directory.
   */
  static Path unpack(String name, Path into) throws IOException {
    try (InputStream file =
            Files.newInputStream(Path.of("src/test/resources/formats", name + ".zip"));
        ZipInputStream zip = new ZipInputStream(file)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path path = into.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(path);
        } else {
          Files.createDirectories(path.getParent());
          Files.copy(zip, path);
        }
      }
    }
    return into.resolve("data");
  }

  /** The checksum of every file below a folder, except for lock files, which hold a process id. */
  static SortedMap<Path, Integer> checksums(Path folder) throws IOException {
    SortedMap<Path, Integer> checksums = new TreeMap<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.endsWith("LOCK")) {
          checksums.put(
              folder.relativize(file), DiskFiles.crc32c(ByteBuffer.wrap(Files.readAllBytes(file))));
        }
      }
    }
    return checksums;
  }
}
