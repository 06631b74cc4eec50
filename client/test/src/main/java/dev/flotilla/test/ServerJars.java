package dev.flotilla.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The server's jars, unpacked from this library's own jar into a folder that is named by their
 * checksums. Each jar is checked at every start and replaced by an atomic rename, so JVMs need no
 * lock to unpack at the same time, and a file that a cleaner has deleted comes back.
 *
 * @param names the file names, in the order of the class path
 */
record ServerJars(Path directory, List<String> names) {
  static final String FOLDER = "META-INF/flotilla-server/";

  /** A {@link ClassArchive} is valid only while its jars keep their times. */
  private static final FileTime MODIFIED = FileTime.from(Instant.parse("2026-01-01T00:00:00Z"));

  static Path ownJar() throws IOException {
    try {
      return Path.of(ServerJars.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
  }

  /** Unpacks what is missing or damaged, by way of the folder {@code scratch}. */
  static ServerJars unpack(Path artifact, CacheDirectory cache, Path scratch) throws IOException {
    if (Files.isDirectory(artifact)) {
      throw withoutServer(artifact);
    }
    try (ZipFile zip = new ZipFile(artifact.toFile())) {
      List<? extends ZipEntry> entries =
          zip.stream()
              .filter(entry -> entry.getName().startsWith(FOLDER) && !entry.isDirectory())
              .sorted(Comparator.comparing(ZipEntry::getName))
              .toList();
      if (entries.isEmpty()) {
        throw withoutServer(artifact);
      }
      Path directory = cache.server(checksum(entries));
      for (ZipEntry entry : entries) {
        Path jar = directory.resolve(name(entry));
        if (!isIntact(jar, entry)) {
          Path next = scratch.resolve(name(entry));
          try (InputStream in = zip.getInputStream(entry)) {
            Files.copy(in, next);
          }
          if (!isIntact(next, entry)) {
            throw new IOException(artifact + " is damaged; delete it, and download it again");
          }
          Files.setLastModifiedTime(next, MODIFIED);
          Files.move(next, jar, ATOMIC_MOVE);
        }
      }
      return new ServerJars(directory, entries.stream().map(ServerJars::name).toList());
    }
  }

  private static IOException withoutServer(Path artifact) {
    return new IOException(
        artifact + " has no server; use the jar of a release, or the one that mvn install makes");
  }

  private static String name(ZipEntry entry) {
    return entry.getName().substring(entry.getName().lastIndexOf('/') + 1);
  }

  private static String checksum(List<? extends ZipEntry> entries) {
    return digest(
        entries.stream()
            .map(entry -> entry.getName() + " " + entry.getSize() + " " + entry.getCrc())
            .collect(Collectors.joining("\n")));
  }

  /** Returns a file name that stands for the text. */
  static String digest(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString().replace("-", "");
  }

  private static boolean isIntact(Path file, ZipEntry entry) throws IOException {
    CRC32 crc = new CRC32();
    byte[] buffer = new byte[64 << 10];
    try (InputStream in = Files.newInputStream(file)) {
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        crc.update(buffer, 0, count);
      }
    } catch (NoSuchFileException e) {
      return false;
    }
    return crc.getValue() == entry.getCrc();
  }
}
