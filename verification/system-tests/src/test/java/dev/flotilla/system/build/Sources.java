package dev.flotilla.system.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The source files of a checkout. Paths are relative to the checkout. */
final class Sources {
  private final Path root;
  private final Set<String> files = new TreeSet<>();

  Sources(Path root) throws IOException {
    this.root = root;
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return !folder.equals(root) && isNoSource(folder)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            files.add(root.relativize(file).toString());
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /** Returns whether a build, an editor or a local cluster created the directory. */
  private boolean isNoSource(Path folder) {
    String name = folder.getFileName().toString();
    if (folder.getParent().equals(root) && Set.of("data", "backups", "restored").contains(name)) {
      return true;
    }
    return name.matches("node_modules|flotilla-data|\\.(?!ci$|mvn$).*")
        || (name.equals("target") && Files.exists(folder.resolveSibling("pom.xml")));
  }

  Set<String> files() {
    return files;
  }

  Stream<String> tests() {
    return files.stream().filter(file -> file.contains("/src/test/java/"));
  }

  String read(String file) {
    try {
      return Files.readString(root.resolve(file), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw new UncheckedIOException(file, e);
    }
  }
}
