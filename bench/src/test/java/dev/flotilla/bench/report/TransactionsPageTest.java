package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TransactionsPageTest {

  @Test
  void aRateIsDividedByThatOfTheSameRound() {
    assertThat(
            page(
                turn(Experiment.TXN_WRITES, Subject.SINGLE_KEY, 1, 100, 1, 0),
                turn(Experiment.TXN_WRITES, Subject.TWO_GROUPS, 1, 10, 1, 0),
                turn(Experiment.TXN_WRITES, Subject.TWO_GROUPS, 2, 60, 1, 0),
                turn(Experiment.TXN_WRITES, Subject.SINGLE_KEY, 2, 200, 1, 0)))
        .contains("two groups, against single writes | 0.20 (0.10–0.30) | ≥ 0.25 | missed |")
        .contains("against sharded MongoDB | – | ≥ 2 | not measured |");
  }

  @Test
  void aLatencyIsTheMedianAndMustStayBelowItsLimit() {
    assertThat(
            page(
                turn(Experiment.TXN_LATENCY, Subject.SINGLE_KEY, 1, 100, 1, 0),
                turn(Experiment.TXN_LATENCY, Subject.ONE_GROUP, 1, 100, 2, 0),
                turn(Experiment.TXN_LATENCY, Subject.TWO_GROUPS, 1, 100, 3, 0)))
        .contains("one group, against a single write's | 2.00 (2.00–2.00) | ≤ 2.5 | met |")
        .contains("two groups, against a single write's | 3.00 (3.00–3.00) | ≤ 2.5 | missed |");
  }

  @Test
  void oneTimeoutMissesTheTargetOfContention() {
    assertThat(
            page(
                turn(Experiment.TXN_CONTENTION, Subject.ONE_CLIENT, 1, 100, 1, 0),
                turn(Experiment.TXN_CONTENTION, Subject.MANY_CLIENTS, 1, 300, 1, 1)))
        .contains("| 3.00 (3.00–3.00) | ≥ 1 | missed: requests failed |");
  }

  private static String page(Sample... turns) {
    return TransactionsPage.targets(StoredRun.NONE.plus(List.of(turns)));
  }

  private static Sample turn(
      Experiment experiment, Subject subject, int round, double rate, double p50, long failures) {
    return new Sample(experiment, subject, round, 3, rate, p50, 9, failures, 0, 0, 0, "", Map.of());
  }
}
