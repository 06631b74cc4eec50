package dev.flotilla.system.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A line of {@code .ci/suites}. The area is empty for a line that precedes all areas. */
record Suite(String name, String area, List<String> classes, List<String> options) {
  private static final int FIXED_COLUMNS = 3;

  static List<Suite> readAll(Path root) throws IOException {
    List<Suite> suites = new ArrayList<>();
    String area = "";
    for (String line : Files.readAllLines(root.resolve(".ci/suites"))) {
      if (line.startsWith("[")) {
        area = line.substring(1, line.indexOf(']'));
      } else if (!line.isBlank() && !line.startsWith("#") && !line.startsWith("@")) {
        List<String> words = List.of(line.strip().split("\\s+"));
        List<String> rest = words.subList(FIXED_COLUMNS, words.size());
        List<String> named = rest.stream().filter(word -> word.matches("[A-Z].*")).toList();
        suites.add(
            new Suite(
                words.getFirst(),
                area,
                named.isEmpty() ? List.of(words.getFirst()) : named,
                rest.stream().filter(word -> word.startsWith("-")).toList()));
      }
    }
    return suites;
  }
}
