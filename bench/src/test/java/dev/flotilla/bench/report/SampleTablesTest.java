package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

final class SampleTablesTest {

  @Test
  void theMedianIsTheMiddleValueOrTheMeanOfTheMiddleTwo() {
    assertThat(Spread.of(DoubleStream.of(100, 900, 200))).hasValue(new Spread(200, 100, 900));
    assertThat(Spread.of(DoubleStream.of(100, 900, 200, 400))).hasValue(new Spread(300, 100, 900));
    assertThat(Spread.of(DoubleStream.empty())).isEmpty();
  }

  @Test
  void aRowHoldsTheMediansOfAllRounds() {
    StoredRun run =
        run(
            "abc",
            turn(1, "one", 100, 50, 3),
            turn(1, "two", 300, 20, 0),
            turn(2, "two", 400, 30, 0),
            turn(2, "one", 200, 70, 4));

    assertThat(SampleTables.section(run))
        .contains("| failed | throughput against the first row | scrapes |")
        .contains(
            "| Flotilla, one | 2 × 4 s | 150 (100–200) | 1.00 | 2.00 (2.00–2.00) | 60.0 | 300 | 0 % | 7 | – | 1.50 |")
        .contains("| 25.0 | 300 | 0 % | 0 | 2.50 (2.00–3.00) | 1.50 |")
        .doesNotContain(Experiment.GET_COST.title());
  }

  @Test
  void theManualLeavesOutEmptyColumnsButNoFailure() {
    assertThat(brief(turn(1, "one", 100, 0, 0)))
        .contains("posts | per second | p50, ms | p99, ms | scrapes |");
    assertThat(brief(turn(1, "one", 100, 0, 3))).contains("| p99, ms | failed | scrapes |");
  }

  @Test
  void aZeroDetailValueIsShownInTheTable() {
    assertThat(brief(turn(0, "one", 100, 0, 0))).contains("| 2.00 | 0 |");
  }

  private static String brief(Sample turn) {
    MarkdownText text = new MarkdownText();
    SampleTables.briefTables(text, run("abc", turn));
    return text.toString();
  }

  @Test
  void usageThatWasNotMeasuredHasNoFigures() {
    assertThat(SampleTables.section(run("abc", turn(1, "one", 100, 0, 0))))
        .contains("| 2.00 | – | – | 0 % |");
  }

  @Test
  void twoBuildsAreComparedRoundByRound() {
    // The ratio of the median CPU times would be 1.5.
    StoredRun ours =
        run(
            "new",
            turn(1, "one", 100, 40, 0),
            turn(2, "one", 100, 90, 0),
            turn(3, "one", 100, 60, 0),
            turn(1, "ours only", 1, 1, 0));
    StoredRun theirs =
        run(
            "old",
            turn(1, "one", 200, 40, 0),
            turn(2, "one", 200, 100, 0),
            turn(3, "one", 200, 30, 0));

    assertThat(SampleTables.comparison(ours, theirs))
        .contains("`new` against `old`", "| CPU time | throughput | p99 | scrapes |")
        .contains("| Flotilla, one | 1.00 (0.90–2.00) | 0.50 (0.50–0.50) |")
        .contains("| Flotilla, ours only | – | – | – | – |");
  }

  private static StoredRun run(String commit, Sample... samples) {
    return new StoredRun(
        new StoredRun.Conditions(commit, "2026-01-02", "2 cores", "a JVM", "1GiB", Map.of()),
        List.of(samples));
  }

  private static Sample turn(
      int round, String variant, double perSecond, double cpuMicros, long failures) {
    return new Sample(
        Experiment.SET_COST,
        Subject.FLOTILLA,
        round,
        4,
        perSecond,
        1,
        2,
        failures,
        cpuMicros,
        300,
        0,
        variant,
        Map.of("scrapes", (double) round));
  }
}
