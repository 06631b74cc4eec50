package dev.flotilla.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Limits the cycles of references between top-level classes, so that each class can be read without
 * its whole package. Other tests forbid cycles between packages. This one reads the sources,
 * because class files omit constants and the types of local variables.
 */
class ClassCyclesTest {
  private static final int MAX_CLASSES = 5;
  private static final String ENGINE = "src/main/java/dev/flotilla/redis/";
  private static final String PORT = "../load-balancer/src/main/java/dev/flotilla/balancer/redis";
  private static final Pattern COMMENT = Pattern.compile("/\\*.*?\\*/|//[^\n]*", Pattern.DOTALL);
  private static final Pattern TYPE_NAME = Pattern.compile("(?<![\\w.])[A-Z]\\w+");

  @ParameterizedTest
  @ValueSource(
      strings = {
        PORT,
        ENGINE + "session",
        ENGINE + "lane",
        ENGINE + "batch",
        ENGINE + "job",
        ENGINE + "waiting"
      })
  void noCycleHasMoreThanFiveClasses(String directory) throws IOException {
    Map<String, Set<String>> reaches = references(Path.of(directory));
    assertThat(reaches).hasSizeGreaterThan(MAX_CLASSES);
    // Warshall's transitive closure.
    reaches.forEach((via, further) ->
        reaches.values().stream()
            .filter(set -> set.contains(via))
            .forEach(set -> set.addAll(further)));
    reaches.forEach((name, reached) ->
        assertThat(reached.stream().filter(other -> reaches.get(other).contains(name)))
            .as("the cycle of " + name)
            .hasSizeLessThanOrEqualTo(MAX_CLASSES));
  }

  private static Map<String, Set<String>> references(Path directory) throws IOException {
    Map<String, Set<String>> references = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String code = COMMENT.matcher(Files.readString(file)).replaceAll("");
        List<String> names = TYPE_NAME.matcher(code).results().map(MatchResult::group).toList();
        references.put(file.getFileName().toString().replace(".java", ""), new TreeSet<>(names));
      }
    }
    references.values().forEach(names -> names.retainAll(references.keySet()));
    return references;
  }
}
