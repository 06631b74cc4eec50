package dev.flotilla.simulation.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Each row of docs/internals/hazards.md lists the mutants that inject its hazard. */
final class HazardsPageTest {
  private static final Path PAGE = Checkout.ROOT.resolve("docs/internals/hazards.md");
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (H\\d+) \\|.*\\| ([^|]*)\\|$");
  private static final Pattern NAME = Pattern.compile("`([a-z-]+)`");
  private static final Pattern HAZARD = Pattern.compile("H\\d+");

  @Test
  void eachHazardListsItsMutants() throws IOException {
    Map<String, TreeSet<String>> expected = new TreeMap<>();
    Map<String, TreeSet<String>> listed = new TreeMap<>();
    ROW.matcher(Files.readString(PAGE))
        .results()
        .forEach(row -> {
          listed.put(row.group(1), names(NAME, row.group(2), 1));
          expected.put(row.group(1), new TreeSet<>());
        });
    for (Mutant mutant : Mutants.all()) {
      for (String hazard : names(HAZARD, mutant.hazards(), 0)) {
        expected.computeIfAbsent(hazard, _ -> new TreeSet<>()).add(mutant.name());
      }
    }
    assertThat(listed).hasSize(58).isEqualTo(expected);
  }

  private static TreeSet<String> names(Pattern pattern, String text, int group) {
    List<String> found =
        pattern.matcher(text).results().map((MatchResult match) -> match.group(group)).toList();
    return new TreeSet<>(found);
  }
}
