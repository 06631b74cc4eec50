package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Slow tests run only if {@code .ci/suites} lists them, so a mistake there would silently skip
 * them.
 */
final class SuitesTest {
  private static final Path ROOT = Checkout.ROOT;
  private static final Pattern SLOW = Pattern.compile("^ *@Tag\\(\"slow\"\\)", Pattern.MULTILINE);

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

  @Test
  void everySuiteHasAnAreaThatContributingDescribes() {
    String page = sources.read("CONTRIBUTING.md");
    assertThat(suites.stream().map(Suite::area).distinct())
        .allSatisfy(area -> assertThat(page).contains("\n| `" + area + "` |"));
  }

  /** {@code .ci/full} takes both kinds of names. */
  @Test
  void noSuiteHasTheNameOfAnArea() {
    assertThat(suites.stream().map(Suite::name))
        .doesNotContainAnyElementsOf(suites.stream().map(Suite::area).toList());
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
}
