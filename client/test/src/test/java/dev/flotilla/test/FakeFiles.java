package dev.flotilla.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Small stand-ins for a Java runtime and for this library's jar. */
final class FakeFiles {
  private FakeFiles() {}

  /** Creates a runtime whose {@code java} is the shell script. */
  static Path java(Path home, String version, String script) throws IOException {
    Path java = Files.createDirectories(home.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\n" + script).toFile().setExecutable(true);
    Files.writeString(
        home.resolve("release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"" + version + "\"\n");
    return home;
  }

  /** Creates an artifact whose server has the jars a.jar and b.jar, both with the content. */
  static Path artifact(Path folder, String content) throws IOException {
    Path file = Files.createTempFile(folder, "artifact", ".jar");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (String name : List.of("b.jar", "a.jar")) {
        zip.putNextEntry(new ZipEntry(ServerJars.FOLDER + name));
        zip.write(content.getBytes(UTF_8));
      }
    }
    return file;
  }

  static Properties properties(Map<String, ?> values) {
    Properties properties = new Properties();
    values.forEach((name, value) -> properties.setProperty(name, value.toString()));
    return properties;
  }

  static CacheDirectory cache(Path folder) throws IOException {
    return CacheDirectory.find(properties(Map.of("flotilla.test.directory", folder)), Map.of());
  }

  /** Returns the entries of {@link #cache} that begin with the prefix. */
  static List<Path> cached(Path folder, String prefix) throws IOException {
    try (Stream<Path> files = Files.list(folder.resolve("flotilla-test"))) {
      return files.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
    }
  }
}
