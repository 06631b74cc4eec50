package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.report.LargeResult.Phase;
import dev.flotilla.bench.report.LargeResult.Step;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LargeResultTest {
  private static final long MIB = 1 << 20;
  private static final LargeResult.Setup SETUP =
      new LargeResult.Setup(
          "abc12345", "2026-01-02", "2 cores", 1_000, 100, 10 * MIB, 3, 512, true);

  @Test
  void growthWithTheKeysHolds() {
    LargeResult result = result(9, 511, 511);

    assertThat(result.violations()).isEmpty();
    assertThat(LargePage.section(result))
        .contains("| load | 1.0 → 10.0 | 1.0 → 10.0 | 6 → 90 | 400 → 511 |", "2.0 → 3.0");
  }

  @Test
  void theLoadOfTheTenthCountsTowardsTheFullLoad() {
    assertThat(result(9.5, 500, 500).violations())
        .singleElement()
        .asString()
        .contains("phase load grew faster");
  }

  @Test
  void nodesAndTheBalancerMustStayBelowTheirMemory() {
    assertThat(result(9, 512, 100).violations()).containsExactly("a process had 512 MiB resident");
    assertThat(result(9, 100, 600).violations()).containsExactly("a process had 600 MiB resident");
  }

  @Test
  void anUnfinishedRunDoesNotHold() {
    List<Step> some = result(9, 500, 500).steps().subList(0, 3);

    assertThat(new LargeResult(SETUP, some, "").violations()).isNotEmpty();
    assertThat(LargePage.section(new LargeResult(SETUP, some, "n2 has ended")))
        .contains("1.0 → –")
        .containsIgnoringWhitespaces("This run misses it: the run ended early");
  }

  /**
   * Returns a result in which each phase takes one second with a tenth of the keys, and the given
   * time with all keys.
   */
  private static LargeResult result(double seconds, long nodeMib, long balancerMib) {
    List<Step> steps = new ArrayList<>();
    for (Phase phase : Phase.values()) {
      steps.add(new Step(phase, 100, 1, 1, 6 * MIB, 400 * MIB, 200 * MIB));
      steps.add(
          new Step(phase, 1_000, seconds, seconds, 84 * MIB, nodeMib * MIB, balancerMib * MIB));
    }
    return new LargeResult(SETUP, steps, "");
  }
}
