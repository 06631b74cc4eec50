package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Slow tests run only if {@code .ci/suites} lists them, so a mistake there would silently skip
 * them.
 */
final class SuitesTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern SLOW = Pattern.compile("^ *@Tag\\(\"slow\"\\)", Pattern.MULTILINE);
  private static final String STYLESHEET =
      "load-balancer/src/main/resources/dev/flotilla/balancer/dashboard/style.css";

  private static List<Suite> suites;
  private static Sources sources;

  @BeforeAll
  static void read() throws IOException {
    suites = Suite.readAll(ROOT);
    sources = new Sources(ROOT);
  }

  @Test
  void everySlowClassIsInASuite() {
    List<String> slow =
        sources
            .tests()
            .filter(file -> file.endsWith("IT.java") || SLOW.matcher(sources.read(file)).find())
            .map(SuitesTest::className)
            .toList();
    assertThat(slow).contains("MutantIT", "DamageTest", "FaultSuiteIT").doesNotHaveDuplicates();
    assertThat(slow)
        .filteredOn(name -> suites.stream().noneMatch(suite -> suite.classes().contains(name)))
        .as("slow classes that .ci/suites lacks")
        .isEmpty();
  }

  @Test
  void everyClassOfASuiteExists() {
    assertThat(suites.stream().flatMap(suite -> suite.classes().stream()))
        .isSubsetOf(sources.tests().map(SuitesTest::className).toList());
    assertThat(suites.stream().map(Suite::name)).doesNotHaveDuplicates();
  }

  /** A path that no longer exists never changes, so it would never trigger its suites. */
  @Test
  void everyPathExists() {
    assertThat(suites.stream().flatMap(Suite::namedPaths).distinct())
        .isNotEmpty()
        .allSatisfy(path -> assertThat(ROOT.resolve(path)).exists());
  }

  @Test
  void aSuiteIsDueWhenAnythingThatItUsesChanges() {
    StringBuilder advice = new StringBuilder();
    StringBuilder reasons = new StringBuilder();
    for (Suite suite : suites) {
      Map<String, String> lacking = lackingPaths(suite);
      if (!lacking.isEmpty()) {
        String paths = String.join(",", lacking.keySet());
        advice.append("  to %s add ,%s\n".formatted(suite.name(), paths));
        lacking.values().forEach(why -> reasons.append("  %s: %s\n".formatted(suite.name(), why)));
      }
    }
    assertThat(advice)
        .withFailMessage(
            "In the paths of .ci/suites (a group that has them will do too):\n%sbecause\n%s",
            advice, reasons)
        .isEmpty();
  }

  /** The paths to add, each with a reason. */
  private static Map<String, String> lackingPaths(Suite suite) {
    List<String> own =
        sources.tests().filter(file -> suite.classes().contains(className(file))).toList();
    Map<String, String> lacking = new TreeMap<>();
    sources
        .usedBy(own)
        .forEach((path, user) -> {
          if (!suite.watches(path)
              && own.stream().noneMatch(file -> Suite.contains(folderOf(file), path))) {
            lacking.putIfAbsent(pathToList(path), className(user) + " uses " + path);
          }
        });
    for (String path : List.of("pom.xml", ".mvn", ".ci/lib")) {
      if (!suite.watches(path)) {
        lacking.put("@build", "every suite is built and run with " + path);
      }
    }
    return lacking;
  }

  /** Production code is listed by module, and test helpers by package. */
  private static String pathToList(String path) {
    if (path.contains("/src/test/java/") && path.endsWith(".java")) {
      return folderOf(path);
    }
    return path.replaceFirst("(/src/(main|fixtures))/java/.*", "$1");
  }

  @Test
  void aStylesheetMakesOnlySuitesWithABrowserDue() {
    assertThat(ROOT.resolve(STYLESHEET)).exists();
    assertThat(suites.stream().filter(suite -> suite.watches(STYLESHEET)).map(Suite::name))
        .as("suites with @dashboard, or with all of load-balancer where @balancer would do")
        .containsExactlyElementsOf(
            suites.stream()
                .filter(suite -> suite.tools().contains("browser"))
                .map(Suite::name)
                .toList());
  }

  @Test
  void theSharesOfTheMutantsAreComplete() {
    String option = "-Dmutants.share=";
    List<String> shares =
        suites.stream()
            .flatMap(suite -> suite.options().stream())
            .filter(word -> word.startsWith(option))
            .toList();
    assertThat(shares)
        .isNotEmpty()
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, shares.size())
                .mapToObj(share -> option + share + "/" + shares.size())
                .toList());
  }

  private static String className(String file) {
    return file.substring(file.lastIndexOf('/') + 1).replace(".java", "");
  }

  private static String folderOf(String file) {
    return file.substring(0, file.lastIndexOf('/'));
  }
}
