package dev.flotilla.system.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A line of {@code .ci/suites}, with its groups replaced by their members. */
record Suite(
    String name,
    List<String> tools,
    List<String> paths,
    List<String> classes,
    List<String> options) {
  private static final String EXCLUDED = ":!";

  static List<Suite> readAll(Path root) throws IOException {
    List<Suite> suites = new ArrayList<>();
    Map<String, List<String>> groups = new HashMap<>(Map.of("-", List.of()));
    for (String line : Files.readAllLines(root.resolve(".ci/suites"))) {
      List<String> words = List.of(line.strip().split("\\s+"));
      if (line.startsWith("@")) {
        groups.put(words.getFirst(), expand(words.stream().skip(2), groups));
      } else if (!line.isBlank() && !line.startsWith("#")) {
        List<String> named = words.stream().skip(4).filter(word -> !word.startsWith("-")).toList();
        suites.add(
            new Suite(
                words.getFirst(),
                expand(Stream.of(words.get(2).split(",")), groups),
                expand(Stream.of(words.get(3).split(",")), groups),
                named.isEmpty() ? List.of(words.getFirst()) : named,
                words.stream().skip(4).filter(word -> word.startsWith("-")).toList()));
      }
    }
    return suites;
  }

  private static List<String> expand(Stream<String> words, Map<String, List<String>> groups) {
    return words.flatMap(word -> groups.getOrDefault(word, List.of(word)).stream()).toList();
  }

  /**
   * Returns whether the suite's paths cover a file or a whole directory. As in git, an exclusion
   * always wins.
   */
  boolean watches(String path) {
    String excluded = EXCLUDED + path;
    return paths.stream().anyMatch(listed -> contains(listed, path))
        && paths.stream().noneMatch(listed -> contains(listed, excluded));
  }

  /** Returns all files and directories that the suite lists, including the excluded ones. */
  Stream<String> namedPaths() {
    return paths.stream().map(path -> path.replace(EXCLUDED, ""));
  }

  static boolean contains(String folder, String path) {
    return path.startsWith(folder)
        && (path.length() == folder.length() || path.charAt(folder.length()) == '/');
  }
}
