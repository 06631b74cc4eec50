package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.BystanderPage.NO_MAINTENANCE;
import static dev.flotilla.bench.report.Subject.FLOTILLA;
import static dev.flotilla.bench.report.Subject.KVROCKS;
import static dev.flotilla.bench.report.Subject.VALKEY;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReleasePageTest {
  private final List<Sample> samples = new ArrayList<>();

  @Test
  void maintenanceTableHasAColumnForEachMeasuredSystem() {
    addP99(FLOTILLA, NO_MAINTENANCE, 5);
    addP99(FLOTILLA, "a group is added", 40);
    addP99(VALKEY, NO_MAINTENANCE, 2);

    assertThat(release(ReleasePart.BYSTANDER).page())
        .contains(
            """
            | p99, ms (one run) | Flotilla | Valkey |
            | --- | ---: | ---: |
            | nothing else | 5.00 | 2.00 |
            | a group is added | 40.0 | – |
            """);
  }

  @Test
  void maintenanceFigureWithFewerRoundsSaysSo() {
    addP99(FLOTILLA, "KEYS", 10, 90, 20);
    addP99(VALKEY, "KEYS", 100, 200);

    assertThat(release(ReleasePart.BYSTANDER).page())
        .contains("| p99, ms (medians of 3 rounds) |", "| KEYS | 20.0 | 150, 2 runs |");
    assertThat(readme(ReleasePart.BYSTANDER)).contains("150 ms with Valkey (2 runs).");
  }

  @Test
  void readmeHasEachSystemsWorstMaintenanceAndAllItsFailures() {
    addP99(FLOTILLA, NO_MAINTENANCE, 900);
    addP99(FLOTILLA, "KEYS", 20);
    addP99(FLOTILLA, "a backup", 40);
    addP99(VALKEY, "KEYS", 160);
    addP99(KVROCKS, "KEYS", 3);
    failRequestsOfLastRun(7);
    addP99(KVROCKS, "a backup", 4);

    assertThat(readme(ReleasePart.BYSTANDER))
        .contains(
            "(docs/internals/benchmarks.md#maintenance) (one run)",
            "was 40.0 ms with Flotilla, 160 ms with Valkey and 4.00 ms with Kvrocks (7 failed).");
    assertThat(release(ReleasePart.BYSTANDER).page()).contains("## Maintenance\n");
  }

  @Test
  void readmeComparesMaintenanceWithTheUndisturbedLatency() {
    addP99(FLOTILLA, NO_MAINTENANCE, 5);
    addP99(FLOTILLA, "KEYS", 8);
    addP99(VALKEY, NO_MAINTENANCE, 1);
    addP99(VALKEY, "KEYS", 20);

    assertThat(readme(ReleasePart.BYSTANDER))
        .contains("Without maintenance, it was 5.00 ms with Flotilla and 1.00 ms with Valkey.");
  }

  @Test
  void scaleTableNamesFailuresAndMissingRounds() {
    addSetMicros(/* balancers= */ 1, /* groups= */ 3, 100, 300, 200);
    addSetMicros(/* balancers= */ 4, /* groups= */ 3, 8_000);
    failRequestsOfLastRun(682);

    assertThat(release(ReleasePart.SCALE).page())
        .contains(
            "## Scale\n",
            "These are medians of 3 rounds, whose CPU times differed by up to a factor of 3.0.",
            "| SET, 1 balancer | 200 (0.25) |",
            "| SET, 4 balancers | 8,000 (0.25), one run, 682 failed |");
  }

  @Test
  void diskTableNamesFailures() {
    add(Experiment.SCALE_DISKS, FLOTILLA, "3 nodes, no cap", Map.of(), 700, 600, 800);
    failRequestsOfLastRun(9);

    assertThat(release(ReleasePart.SCALE).page()).contains("| 3 nodes, no cap | 700, 9 failed |");
  }

  @Test
  void readmeHasTheCostOfASetThroughOneBalancer() {
    addSetMicros(/* balancers= */ 1, /* groups= */ 3, 100, 300, 200);
    addSetMicros(/* balancers= */ 4, /* groups= */ 3, 900, 900, 900);
    addSetMicros(/* balancers= */ 1, /* groups= */ 48, 400);

    assertThat(readme(ReleasePart.SCALE))
        .contains("was 200 µs with 3 groups and 400 µs with 48 groups (one run).");
  }

  @Test
  void readmeHasTheLostWrites() {
    addFailover(FLOTILLA, RedisRow.STALL, /* acknowledged= */ 2_000, /* lost= */ 0);
    addFailover(VALKEY, RedisRow.STALL, /* acknowledged= */ 80_000, /* lost= */ 36_000);
    addFailover(FLOTILLA, RedisRow.KILL, /* acknowledged= */ 4_000, /* lost= */ 0);

    assertThat(readme(ReleasePart.REDIS))
        .contains(
            "**Flotilla lost none of 2,000 acknowledged writes; Valkey,",
            "lost 36,000 of 80,000 acknowledged writes.** Without the pause, none were lost.");
  }

  @Test
  void readmeShowsFlotillasLossesToo() {
    addFailover(FLOTILLA, RedisRow.STALL, /* acknowledged= */ 2_000, /* lost= */ 3);
    addFailover(FLOTILLA, RedisRow.KILL, /* acknowledged= */ 4_000, /* lost= */ 1);

    assertThat(readme(ReleasePart.REDIS))
        .contains(
            "**Flotilla lost 3 of 2,000 acknowledged writes.**",
            "Without the pause, Flotilla lost 1 of 4,000 acknowledged writes.");
  }

  @Test
  void countOfLostWritesHasNoDecimals() {
    addFailover(VALKEY, RedisRow.KILL, /* acknowledged= */ 4_000, /* lost= */ 1);

    assertThat(release(ReleasePart.REDIS).page()).contains("| 4,000 | 1 |");
  }

  @Test
  void partWithoutResultsPrintsNothing() {
    assertThat(release(ReleasePart.CLIENTS).page()).doesNotContain("Maintenance", "Scale");
    assertThat(readme(ReleasePart.CLIENTS)).doesNotContain("maintenance", "group", "lost");
  }

  private ReleasePage release(ReleasePart part) {
    return new ReleasePage(Map.of(part, StoredRun.NONE.plus(samples)));
  }

  /** Returns the README's text on one line, because its sentences may wrap anywhere. */
  private String readme(ReleasePart part) {
    return release(part).readme().replace('\n', ' ');
  }

  private void addP99(Subject system, String work, double... millis) {
    add(Experiment.BYSTANDER, system, work, Map.of(), millis);
  }

  private void addSetMicros(int balancers, int groups, double... micros) {
    String variant = ScalePage.variant("SET", balancers, groups);
    add(Experiment.SCALE_GROUPS, FLOTILLA, variant, Map.of(ScalePage.REQUESTS, 0.25), micros);
  }

  private void addFailover(Subject system, RedisRow fault, double acknowledged, double lost) {
    Map<String, Double> details = Map.of(RedisRow.ACKNOWLEDGED, acknowledged, RedisRow.LOST, lost);
    add(fault.experiment, system, fault.title, details, acknowledged);
  }

  /** Adds a round for each figure, which is its rate, its p99 and its CPU time. */
  private void add(
      Experiment experiment,
      Subject subject,
      String variant,
      Map<String, Double> details,
      double... figures) {
    for (int i = 0; i < figures.length; i++) {
      samples.add(
          new Sample(
              experiment,
              subject,
              /* round= */ i + 1,
              /* seconds= */ 1,
              /* perSecond= */ figures[i],
              /* p50Millis= */ 0,
              /* p99Millis= */ figures[i],
              /* failures= */ 0,
              /* cpuMicros= */ figures[i],
              /* writtenBytes= */ 0,
              /* idleCores= */ 0,
              variant,
              details));
    }
  }

  private void failRequestsOfLastRun(long failures) {
    Sample last = samples.removeLast();
    samples.add(
        new Sample(
            last.experiment(),
            last.subject(),
            last.round(),
            last.seconds(),
            last.perSecond(),
            last.p50Millis(),
            last.p99Millis(),
            failures,
            last.cpuMicros(),
            last.writtenBytes(),
            last.idleCores(),
            last.variant(),
            last.details()));
  }
}
