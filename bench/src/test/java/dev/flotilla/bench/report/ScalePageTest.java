package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ScalePageTest {
  @Test
  void aCeilingIsOneCoreDividedByTheMedianWithOneBalancer() {
    assertThat(summary(set(1, 3, 100), set(1, 3, 900), set(1, 3, 200), set(4, 3, 400)))
        .contains("| SET, 1 balancer | 20.0 (10.0–90.0): 50,000/s |")
        .doesNotContain("25,000/s");
  }

  @Test
  void aClusterThatFailedLeavesItsCellsEmpty() {
    assertThat(summary(set(1, 3, 100), set(1, 12, 200), set(4, 12, 300)))
        .contains(
            """
            | CPU time per operation, µs | 3 groups | 12 groups |
            | --- | ---: | ---: |
            | SET, 1 balancer | 100 (100–100) | 200 (200–200) |
            | SET, 4 balancers |  | 300 (300–300) |
            """);
  }

  private static String summary(Sample... samples) {
    return ScalePage.summary(StoredRun.NONE.plus(List.of(samples)));
  }

  private static Sample set(int balancers, int groups, double micros) {
    String variant = ScalePage.variant("SET", balancers, groups);
    Map<String, Double> details = Map.of(ScalePage.ENGINE, micros / 10);
    return new Sample(
        Experiment.SCALE_GROUPS,
        Subject.FLOTILLA,
        1,
        1,
        1,
        0,
        0,
        0,
        micros,
        0,
        0,
        variant,
        details);
  }
}
