package dev.flotilla.simulation.mutants;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Which of our packages use which, according to their class files. */
final class PackageUsers {
  private static final String ROOT = "dev/flotilla";

  /** A class file has the name of each class that it uses, as text. */
  private static final Pattern PACKAGE_OF_CLASS =
      Pattern.compile("(dev/flotilla(?:/[a-z][a-z0-9]*)*)/[A-Z]");

  /** Maps each package to the packages that use it. */
  private final Map<String, Set<String>> users = new TreeMap<>();

  PackageUsers(List<Path> classPath) throws IOException {
    for (Path entry : classPath) {
      if (Files.isDirectory(entry)) {
        read(entry);
      } else if (entry.getFileName().toString().startsWith("flotilla-")) {
        try (FileSystem jar = FileSystems.newFileSystem(entry)) {
          read(jar.getPath("/"));
        }
      }
    }
  }

  private void read(Path classes) throws IOException {
    if (!Files.isDirectory(classes.resolve(ROOT))) {
      return;
    }
    try (Stream<Path> files = Files.walk(classes.resolve(ROOT))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        String user = dotted(classes.relativize(file.getParent()).toString());
        if (!user.startsWith(MutantLoader.GENERATED)) {
          PACKAGE_OF_CLASS
              .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
              .results()
              .forEach(used ->
                  users.computeIfAbsent(dotted(used.group(1)), _ -> new TreeSet<>()).add(user));
        }
      }
    }
  }

  private static String dotted(String path) {
    return path.replace('/', '.');
  }

  static String packageOf(String className) {
    return className.substring(0, Math.max(0, className.lastIndexOf('.')));
  }

  /** The packages of these classes, and all that use them, directly or not. */
  Set<String> reaching(Set<String> classNames) {
    Set<String> found = new TreeSet<>();
    Deque<String> next =
        new ArrayDeque<>(classNames.stream().map(PackageUsers::packageOf).toList());
    while (!next.isEmpty()) {
      String used = next.remove();
      if (found.add(used)) {
        next.addAll(users.getOrDefault(used, Set.of()));
      }
    }
    return found;
  }
}
