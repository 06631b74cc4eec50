package dev.flotilla.system.build;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files of a checkout, and which of them a Java class uses. It reads sources, because class
 * files do not say where their constants came from. Paths are relative to the checkout.
 */
final class Sources {
  private static final Pattern JAVA_FILE =
      Pattern.compile("(.+)/src/(main|test|fixtures)/java/(.+)\\.java");
  private static final Pattern TOKEN =
      Pattern.compile(
          "//[^\\n]*+|/\\*.*?\\*/|\"\"\".*?\"\"\"|'(?:\\\\.|[^'])*+'"
              + "|\"(?<text>(?:\\\\.|[^\"\\\\]++)*+)\""
              + "|(?<name>[A-Za-z_][\\w.]*+)",
          Pattern.DOTALL);
  private static final Pattern QUALIFIED = Pattern.compile("dev\\.flotilla\\.[a-z0-9.]*[A-Z]\\w*");
  private static final Pattern GENERATED =
      Pattern.compile("dev\\.flotilla\\.proto\\..*\\.v\\d+\\.");
  private static final Pattern PATH = Pattern.compile("(\\.\\.|[\\w.-]*\\w)?(/[\\w.-]*\\w)+/?");
  private static final String PROTOBUF = "proto/src/main/protobuf";

  private final Path root;
  private final Set<String> files = new TreeSet<>();
  private final Set<String> javaFiles = new HashSet<>();
  private final Set<String> folders = new HashSet<>();

  /** Source files by fully qualified class name. Tests in two modules may share a name. */
  private final Map<String, List<String>> classes = new HashMap<>();

  private final Map<String, Set<String>> used = new HashMap<>();

  Sources(Path root) throws IOException {
    this.root = root;
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            if (!folder.equals(root) && isNoSource(folder)) {
              return FileVisitResult.SKIP_SUBTREE;
            }
            folders.add(root.relativize(folder).toString());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            add(root.relativize(file).toString());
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

  private void add(String file) {
    files.add(file);
    Matcher java = JAVA_FILE.matcher(file);
    if (java.matches()) {
      javaFiles.add(file);
      classes.computeIfAbsent(java.group(3).replace('/', '.'), _ -> new ArrayList<>()).add(file);
    }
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

  /**
   * Returns the transitive dependencies of these classes: other classes, their modules' POMs, and
   * the files and directories that a test names in string literals.
   *
   * @return a map from each path to one file that uses it
   */
  Map<String, String> usedBy(Collection<String> start) {
    Map<String, String> reached = new LinkedHashMap<>();
    start.forEach(file -> reached.put(file, file));
    Deque<String> open = new ArrayDeque<>(start);
    while (!open.isEmpty()) {
      String file = open.remove();
      for (String path : used.computeIfAbsent(file, this::usedDirectly)) {
        if (reached.putIfAbsent(path, file) == null && javaFiles.contains(path)) {
          open.add(path);
        }
      }
    }
    return reached;
  }

  private Set<String> usedDirectly(String file) {
    Matcher java = JAVA_FILE.matcher(file);
    if (!java.matches()) {
      throw new IllegalArgumentException("no class: " + file);
    }
    String module = java.group(1);
    boolean isProgram = java.group(2).equals("main");
    String ownPackage = java.group(3).replaceAll("[^/]*$", "").replace('/', '.');
    Set<String> found = new TreeSet<>();
    // Fixtures and the simulator's disk are compiled by the modules that use them.
    if (!java.group(2).equals("fixtures") && files.contains(module + "/pom.xml")) {
      found.add(module + "/pom.xml");
    }
    for (Matcher token = TOKEN.matcher(read(file)); token.find(); ) {
      String name = token.group("name");
      String text = token.group("text");
      if (name != null && GENERATED.matcher(name).lookingAt()) {
        found.add(PROTOBUF);
      } else if (name != null) {
        Matcher qualified = QUALIFIED.matcher(name);
        String full = qualified.lookingAt() ? qualified.group() : ownPackage + firstWord(name);
        for (String other : classes.getOrDefault(full, List.of())) {
          if (!other.contains("/src/test/") || (!isProgram && Suite.contains(module, other))) {
            found.add(other);
          }
        }
      } else if (text != null && !isProgram) {
        found.addAll(pathsCalled(text, module));
      }
    }
    return found;
  }

  private static String firstWord(String name) {
    int dot = name.indexOf('.');
    return dot < 0 ? name : name.substring(0, dot);
  }

  /**
   * Resolves a string literal against the checkout, the module and its test resources, and returns
   * the paths that exist.
   */
  private Set<String> pathsCalled(String text, String module) {
    if (!PATH.matcher(text).matches()) {
      return Set.of();
    }
    return Stream.of(text, module + "/" + text, module + "/src/test/resources/" + text)
        .map(path -> Path.of(path).normalize().toString())
        .filter(path -> files.contains(path) || folders.contains(path))
        .filter(path -> !path.endsWith("/src/test")) // how tests recognise a module
        .collect(toSet());
  }
}
