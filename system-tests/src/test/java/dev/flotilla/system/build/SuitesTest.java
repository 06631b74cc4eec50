package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Only {@code .ci/suites} makes a slow test run, so a mistake there would drop it in silence. */
final class SuitesTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern SLOW = Pattern.compile("^ *@Tag\\(\"slow\"\\)", Pattern.MULTILINE);

  /** The words of each line. */
  private final List<List<String>> suites = new ArrayList<>();

  private final List<String> grouped = new ArrayList<>();

  SuitesTest() throws IOException {
    for (String line : Files.readAllLines(ROOT.resolve(".ci/suites"))) {
      List<String> words = List.of(line.strip().split("\\s+"));
      if (line.startsWith("@")) {
        grouped.addAll(words.subList(2, words.size()));
      } else if (!line.isBlank() && !line.startsWith("#")) {
        suites.add(words);
      }
    }
  }

  @Test
  void everySlowClassIsInASuite() throws IOException {
    List<String> slow = new ArrayList<>();
    for (Path file : testSources()) {
      String name = file.getFileName().toString().replace(".java", "");
      if (name.endsWith("IT") || SLOW.matcher(Files.readString(file)).find()) {
        slow.add(name);
      }
    }
    assertThat(slow).contains("MutantIT", "DamageTest", "FaultSuiteIT").doesNotHaveDuplicates();
    slow.removeAll(suites.stream().flatMap(SuitesTest::classes).toList());
    assertThat(slow).as("slow classes that .ci/suites lacks").isEmpty();
  }

  @Test
  void everyClassOfASuiteExists() throws IOException {
    List<String> files = testSources().stream().map(file -> file.getFileName().toString()).toList();
    assertThat(suites.stream().flatMap(SuitesTest::classes))
        .filteredOn(name -> !files.contains(name + ".java"))
        .isEmpty();
    assertThat(suites.stream().map(List::getFirst)).doesNotHaveDuplicates();
  }

  /** A path that has moved never changes, so its suites would never be due. */
  @Test
  void everyPathExists() {
    Stream<String> listed = suites.stream().flatMap(words -> Stream.of(words.get(3).split(",")));
    assertThat(Stream.concat(grouped.stream(), listed))
        .filteredOn(path -> !path.startsWith("@") && !path.startsWith("release-"))
        .isNotEmpty()
        .allSatisfy(path -> assertThat(ROOT.resolve(path.replace(":!", ""))).exists());
  }

  @Test
  void theSharesOfTheMutantsAreComplete() {
    String option = "-Dmutants.share=";
    List<String> shares =
        suites.stream().flatMap(List::stream).filter(word -> word.startsWith(option)).toList();
    assertThat(shares)
        .isNotEmpty()
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, shares.size())
                .mapToObj(share -> option + share + "/" + shares.size())
                .toList());
  }

  private static Stream<String> classes(List<String> suite) {
    List<String> named = suite.stream().skip(4).filter(word -> !word.startsWith("-")).toList();
    return named.isEmpty() ? Stream.of(suite.getFirst()) : named.stream();
  }

  private static List<Path> testSources() throws IOException {
    List<Path> sources = new ArrayList<>();
    String pom = Files.readString(ROOT.resolve("pom.xml"));
    for (var module : Pattern.compile("<module>(.*)</module>").matcher(pom).results().toList()) {
      Path tests = ROOT.resolve(module.group(1)).resolve("src/test/java");
      if (Files.isDirectory(tests)) {
        try (Stream<Path> files = Files.walk(tests)) {
          files.filter(Files::isRegularFile).forEach(sources::add);
        }
      }
    }
    return sources;
  }
}
