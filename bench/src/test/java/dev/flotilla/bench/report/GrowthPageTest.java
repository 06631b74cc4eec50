package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class GrowthPageTest {

  @Test
  void aMoveIsComparedWithTheTurnBeforeIt() {
    assertThat(
            page(
                turn(GrowthTrial.BEFORE_MOVE, 1, 100, 10, 0, Map.of()),
                turn(GrowthTrial.DURING_MOVE, 1, 90, 30, 0, Map.of()),
                turn(GrowthTrial.AFTER_MOVE, 1, 10, 10, 0, Map.of()),
                turn(GrowthTrial.BEFORE_MOVE, 2, 200, 10, 0, Map.of()),
                turn(GrowthTrial.DURING_MOVE, 2, 160, 20, 0, Map.of())))
        .contains("a move, against before it | 0.85 (0.80–0.90) | 2 | ≥ 0.8 | met |")
        .contains("their p99, against before it | 2.50 (2.00–3.00) | 2 | ≤ 2 | missed |")
        .doesNotContain("estimated remaining", "backup");
  }

  @Test
  void oneMoveWithoutAForecastMissesTheTarget() {
    assertThat(page(forecast(1, 20), forecast(2, 0), forecast(3, 20)))
        .contains("| 1.00 (0.00–1.00) | 3 | 0.5 to 2, always | missed |");
  }

  @Test
  void aFailedRequestMissesTheTarget() {
    assertThat(
            page(
                turn(GrowthTrial.WITHOUT_BACKUP, 1, 100, 10, 0, Map.of()),
                turn(GrowthTrial.DURING_BACKUP, 1, 100, 10, 1, Map.of())))
        .contains("| ≥ 0.8 | missed: requests failed |");
  }

  @Test
  void aStartThatWasGivenUpIsNotQuick() {
    Map<String, Double> details =
        Map.of(GrowthTrial.SECONDS_TO_FULL_SPEED, 9.0, GrowthTrial.FULL_SPEED_NOT_REACHED, 1.0);

    assertThat(page(turn(GrowthTrial.NEW, 1, 100, 0, 0, details)))
        .contains("full speed, at least | 9.00 (9.00–9.00) | 1 | ≤ 30 | missed |");
  }

  private static Sample forecast(int round, double announced) {
    Map<String, Double> details =
        Map.of(
            GrowthTrial.ESTIMATED_SECONDS_LEFT, announced, GrowthTrial.ACTUAL_SECONDS_LEFT, 20.0);
    return turn(GrowthTrial.DURING_MOVE, round, 100, 10, 0, details);
  }

  private static String page(Sample... turns) {
    return GrowthPage.targets(StoredRun.NONE.plus(List.of(turns)));
  }

  private static Sample turn(
      GrowthTrial kind,
      int round,
      double rate,
      double p99,
      long failures,
      Map<String, Double> more) {
    return new Sample(
        kind.experiment, kind.subject, round, 3, rate, 1, p99, failures, 0, 0, 0, kind.title, more);
  }
}
