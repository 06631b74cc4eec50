package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.Subject.FLOTILLA;
import static dev.flotilla.bench.report.Subject.VALKEY;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RedisPageTest {

  @Test
  void eachRateIsDividedByItsOwnBaseline() {
    assertThat(
            page(
                turn(RedisRow.SET, FLOTILLA, 100, 0, Map.of()),
                turn(RedisRow.SET, VALKEY, 200, 0, Map.of()),
                turn(RedisRow.INCR, FLOTILLA, 400, 0, Map.of()),
                turn(RedisRow.INCR_TWO, FLOTILLA, 100, 0, Map.of())))
        .contains("SET, against Valkey | 0.50 (0.50–0.50) | ≥ 1.2 | missed |")
        .contains("INCR on one key, against SET | 4.00 (4.00–4.00) | ≥ 1.5 | met |")
        .contains("INCR through two balancers, against one | 0.25 (0.25–0.25) | ≥ 0.5 | missed |")
        .contains("SET, against Kvrocks | – | ≥ 0.8 | not measured |");
  }

  @Test
  void noTargetIsMetWhenRequestsHaveFailed() {
    assertThat(
            page(
                turn(RedisRow.SET, FLOTILLA, 100, 1, Map.of()),
                turn(RedisRow.SET, VALKEY, 100, 0, Map.of()),
                turn(RedisRow.HSET, FLOTILLA, 100, 0, Map.of())))
        .contains("≥ 1.2 | missed: requests failed |")
        .contains("≥ 0.85 | unknown: the other's requests failed |")
        .doesNotContain("| met |");
  }

  @Test
  void blockedWorkerCostIsCpuUseMinusTheIdleBaseline() {
    Map<String, Double> cores =
        Map.of(RedisRow.CPU_WITH_WORKERS, 6.5, RedisRow.CPU_WITHOUT_WORKERS, 5.0);

    assertThat(page(turn(RedisRow.BLOCKED, FLOTILLA, 0, 0, cores)))
        .contains("| 1.50 (1.50–1.50) | ≤ 2 | met |");
  }

  @Test
  void oneLostWriteMissesTheTarget() {
    Map<String, Double> writes = Map.of(RedisRow.ACKNOWLEDGED, 9_000.0, RedisRow.LOST, 1.0);

    assertThat(page(turn(RedisRow.KILL, FLOTILLA, 1, 0, writes)))
        .contains("| Flotilla | 9,000 | 1 | 0 | missed |");
  }

  private static String page(Sample... turns) {
    return RedisPage.targets(StoredRun.NONE.plus(List.of(turns)));
  }

  private static Sample turn(
      RedisRow row, Subject subject, double rate, long failures, Map<String, Double> details) {
    return new Sample(
        row.experiment, subject, 1, 2, rate, 1, 9, failures, 0, 0, 0, row.title, details);
  }
}
