package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResultFilesTest {
  private static final ResultFiles MANUAL =
      new ResultFiles(Path.of("..").toAbsolutePath().normalize());
  private static final StoredRun EMPTY =
      new StoredRun(
          new StoredRun.Conditions(
              "abc12345",
              "2026-01-02",
              "2 cores (a model)",
              "a JVM",
              "1GiB",
              Map.of("etcd", "3.4.23")),
          List.of());

  @TempDir private Path folder;

  @Test
  void theManualShowsTheStoredResults() throws IOException {
    assertThat(MANUAL.renderedPages())
        .hasSize(2)
        .allSatisfy((page, text) ->
            assertThat(page)
                .content(StandardCharsets.UTF_8)
                .as("%s; run bench/run release --render", page)
                .isEqualTo(text));
  }

  @Test
  void aRatioIsTheMedianOfEachRoundsRatio() {
    // The ratio of the medians would be 4, which misses the target.
    String page =
        page(
            against(
                Experiment.HTTP_WRITES,
                0,
                new double[] {500, 800, 1_800},
                new double[] {100, 200, 300}));

    assertThat(page)
        .contains("| form writes, against etcd's JSON | 5.00 (4.00–6.00) | ≥ 5 | met |")
        .contains("| Flotilla | 3 × 4 s | 800 (500–1,800) |")
        .contains("| form reads, against etcd's JSON | – | ≥ 8 | not measured |");
  }

  @Test
  void theReadmeHasEachFigureBesideItsRivalsAndNamesEveryCommit() throws IOException {
    ResultFiles files = MANUAL.copyTo(folder);
    StoredRun.Conditions later =
        new StoredRun.Conditions(
            "def67890", "2026-01-03", "2 cores (a model)", "a JVM", "1GiB", Map.of());
    files.store(
        ReleasePart.CLIENTS,
        against(
            Experiment.HTTP_WRITES,
            0,
            new double[] {500, 800, 1_800},
            new double[] {100, 200, 300}));
    files.store(
        ReleasePart.TRANSACTIONS,
        new StoredRun(
            later,
            against(Experiment.TXN_TRANSFERS, 1, new double[] {300}, new double[] {200})
                .samples()));
    files.render();

    assertThat(folder.resolve("README.md"))
        .content()
        .contains(
            "commit `abc12345` and commit `def67890`",
            "| HTTP, writes | etcd 3.4.23 | 800 | 200 | 4.00 (4.00–6.00) |",
            "| HTTP, reads | etcd 3.4.23 | – | – | – |",
            "| transactions, transfers | etcd | 300, with failures | 200 |");
  }

  @Test
  void theManualHasFiguresButNoTargets() throws IOException {
    ResultFiles files = MANUAL.copyTo(folder);
    files.store(
        ReleasePart.CLIENTS,
        against(Experiment.GRPC_PUTS, 0, new double[] {200}, new double[] {100}));
    files.render();

    assertThat(files.page())
        .content()
        .contains("| Flotilla | 200 (one run) |", "| etcd | 100 (one run) |")
        .doesNotContain("missed");
  }

  @Test
  void dividingTheFiguresOfARowInTheReadmeGivesItsRatio() throws IOException {
    List<MatchResult> rows =
        Pattern.compile("\\| ([\\d,]+) \\| ([\\d,]+) \\| ([\\d.]+) \\(")
            .matcher(Files.readString(MANUAL.root().resolve("README.md")))
            .results()
            .toList();

    assertThat(rows)
        .hasSizeGreaterThan(5)
        .allSatisfy(row ->
            assertThat(number(row, 1) / number(row, 2))
                .isCloseTo(number(row, 3), withinPercentage(10)));
  }

  private static double number(MatchResult row, int group) {
    return Double.parseDouble(row.group(group).replace(",", ""));
  }

  @Test
  void aTurnThatWaitingServersDisturbedDoesNotMeetATarget() {
    List<Sample> samples =
        new ArrayList<>(
            against(Experiment.HTTP_WRITES, 0, new double[] {400}, new double[] {100}).samples());
    for (int round = 2; round <= 3; round++) {
      samples.add(
          new Sample(
              Experiment.HTTP_WRITES,
              Subject.FLOTILLA,
              round,
              4,
              450,
              1,
              1,
              0,
              1,
              1,
              0,
              "",
              Map.of()));
      samples.add(
          new Sample(
              Experiment.HTTP_WRITES, Subject.ETCD, round, 4, 50, 1, 1, 0, 1, 1, 1, "", Map.of()));
    }

    assertThat(page(EMPTY.withSamplesReplaced(Experiment.HTTP_WRITES, samples)))
        .contains("| 4.50 (4.00–4.50) | ≥ 5 | missed |", "| etcd | 1 × 4 s |");
  }

  @Test
  void aRateMissesBelowItsTargetAndALatencyAbove() {
    assertThat(page(against(Experiment.HTTP_READS, 0, new double[] {790}, new double[] {100})))
        .contains("| ≥ 8 | missed |");
    assertThat(page(against(Experiment.OPEN_LOOP, 0, new double[] {60}, new double[] {100})))
        .contains("| ≤ 0.5 | missed |");
    assertThat(page(against(Experiment.OPEN_LOOP, 0, new double[] {40}, new double[] {100})))
        .contains("| ≤ 0.5 | met |");
  }

  @Test
  void aFailedRequestMissesTheTarget() {
    assertThat(page(against(Experiment.HTTP_READS, 1, new double[] {900}, new double[] {100})))
        .contains("| ≥ 8 | missed: requests failed |");
  }

  @Test
  void aRepeatedExperimentReplacesOnlyItsOwnSamples() throws IOException {
    List<Sample> reads =
        against(Experiment.HTTP_READS, 0, new double[] {9}, new double[] {1}).samples();
    List<Sample> writes =
        against(Experiment.HTTP_WRITES, 0, new double[] {7}, new double[] {1}).samples();
    StoredRun first = against(Experiment.HTTP_WRITES, 0, new double[] {5, 5}, new double[] {1, 1});
    Path file = folder.resolve("results.jsonl");

    ResultFiles.store(
        first
            .withSamplesReplaced(Experiment.HTTP_READS, reads)
            .withSamplesReplaced(Experiment.HTTP_WRITES, writes),
        file);

    assertThat(ResultFiles.read(file).conditions()).isEqualTo(EMPTY.conditions());
    assertThat(ResultFiles.read(file).samples()).hasSize(4).containsAll(reads).containsAll(writes);
  }

  @Test
  void textOutsideOfTheMarkersStays() throws IOException {
    ResultFiles files = MANUAL.copyTo(folder);
    Files.writeString(
        files.page(), "before\n" + ResultFiles.BEGIN + "outdated\n" + ResultFiles.END + "after\n");
    files.render();
    assertThat(files.page())
        .content()
        .startsWith("before\n")
        .endsWith("after\n")
        .doesNotContain("outdated");

    Files.writeString(files.page(), "by hand\n");
    assertThatThrownBy(files::render).hasMessageContaining("lacks the lines");
    assertThat(files.page()).hasContent("by hand\n");
  }

  @Test
  void storedResultsRoundTripByteForByte() throws IOException {
    Path stored = MANUAL.root().resolve("docs/internals/benchmarks/release-redis.jsonl");
    Path copy = folder.resolve("copy.jsonl");

    ResultFiles.store(ResultFiles.read(stored), copy);

    assertThat(copy).hasSameBinaryContentAs(stored);
  }

  @Test
  void aFileOfAnotherKindIsRefusedByName() throws IOException {
    Path path = Files.writeString(folder.resolve("odd.jsonl"), "not JSON\n");

    assertThatThrownBy(() -> ResultFiles.read(path))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("odd.jsonl");
  }

  /** Returns the report that the run prints. */
  private static String page(StoredRun run) {
    return SampleTables.section(run) + TargetsPage.targets(run);
  }

  /**
   * Builds a run of Flotilla against etcd. Each number is used as both the rate and the latency of
   * a round.
   */
  private static StoredRun against(
      Experiment experiment, long failures, double[] ours, double[] etcd) {
    List<Sample> samples = new ArrayList<>();
    for (int i = 0; i < ours.length; i++) {
      samples.add(
          new Sample(
              experiment,
              Subject.FLOTILLA,
              i + 1,
              4,
              ours[i],
              1,
              ours[i],
              failures,
              50,
              300,
              0,
              "",
              Map.of()));
      samples.add(
          new Sample(
              experiment,
              Subject.ETCD,
              i + 1,
              4,
              etcd[i],
              1,
              etcd[i],
              0,
              50,
              300,
              0,
              "",
              Map.of()));
    }
    return EMPTY.withSamplesReplaced(experiment, samples);
  }
}
