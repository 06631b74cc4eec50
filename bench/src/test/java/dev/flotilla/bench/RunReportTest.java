package dev.flotilla.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import dev.flotilla.bench.load.LoadResult;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.Stats;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class RunReportTest {

  private static final RunReport RUN = run("closed", 0, List.of(row(), empty()));

  private static RunReport run(String pace, double rate, List<RunReport.Row> rows) {
    boolean separate = rate > 0;
    return new RunReport(
        1, "form", "db:1", separate, pace, rate, separate ? 2 : 1, 100, 128, 1, 20, 2, rows);
  }

  private static LoadResult result(Stats stats) {
    return new LoadResult(2_000_000_000L, stats, List.of(40L, 60L), 4, 300_000);
  }

  private static RunReport.Row row() {
    Stats stats = new Stats();
    for (int i = 0; i < 100; i++) {
      boolean isLast = i == 99;
      stats.recordSuccess(
          isLast ? LoadOperation.Kind.WRITE : LoadOperation.Kind.READ,
          isLast ? 50_000_000 : 2_000_000,
          i < 75 ? 1 : 2);
    }
    for (int i = 0; i < 3; i++) {
      stats.recordFailure(
          new OperationFailure("NO_LEADER", OperationFailure.Effect.NOT_APPLIED, "503 \"quoted\""));
      stats.recordFailure(OperationFailure.conflict("the revision is 4"));
    }
    return RunReport.Row.of("a", "zipfian", 64, result(stats));
  }

  private static RunReport.Row empty() {
    return RunReport.Row.of("c", "uniform", 1, result(new Stats()));
  }

  @Test
  void theDocumentHoldsEveryFigure() {
    JsonMapper mapper = JsonMapper.builder().build();
    JsonNode json = mapper.readTree(mapper.writeValueAsString(RUN));
    assertThat(json.path("format").asInt()).isEqualTo(1);
    assertThat(json.path("protocol").asString()).isEqualTo("form");
    JsonNode row = json.path("rows").get(0);
    assertThat(row.path("workload").asString()).isEqualTo("a");
    assertThat(row.path("operationsPerSecond").asInt()).isEqualTo(50);
    assertThat(row.path("latencyMicros").path("p50").asDouble()).isBetween(1_990.0, 2_010.0);
    assertThat(row.path("latencyMicros").path("p999").asDouble()).isBetween(49_900.0, 50_100.0);
    assertThat(row.path("kinds").path("write").path("operations").asInt()).isEqualTo(1);
    assertThat(row.path("kinds").path("read").path("latencyMicros").path("max").asDouble())
        .isBetween(1_990.0, 2_010.0);
    assertThat(row.path("operationsByGroup").path("1").asInt()).isEqualTo(75);
    assertThat(row.path("failed").asInt()).isEqualTo(3);
    assertThat(row.path("failures").get(0).path("sample").asString()).isEqualTo("503 \"quoted\"");
    assertThat(row.path("failures").get(0).path("outcome").asString()).isEqualTo("NOT_APPLIED");
    assertThat(row.path("conflicts").asInt()).isEqualTo(3);
    assertThat(row.path("openLoop").path("notStarted").asInt()).isZero();
    assertThat(row.path("clientCpuMicrosPerOperation").asDouble()).isEqualTo(3.0);
    assertThat(row.path("reconnects").asInt()).isEqualTo(4);
    assertThat(row.has("clean")).isFalse();
  }

  @Test
  void theTableSaysWhatWasMeasuredAndWhatFailed() {
    assertThat(RunTable.header(RUN))
        .contains("form at db:1, 100 keys, 128-byte values, closed loop, 1 thread,")
        .contains("p99.99");
    assertThat(RunTable.row(row()))
        .startsWith("a         zipfian        64         50      2.00")
        .contains("  read  ")
        .contains("  write  ")
        .contains("3 conflicts")
        .contains("g1 75.0 %  g2 25.0 %")
        .contains("3 failed: NO_LEADER (NOT_APPLIED), first: 503")
        .contains("4 reconnects");
  }

  @Test
  void everyColumnStandsUnderItsName() {
    String names = RunTable.header(RUN).lines().toList().get(1);
    String row = RunTable.row(row()).lines().findFirst().orElseThrow();
    assertThat(row).hasSameSizeAs(names);
  }

  @Test
  void aRowWithoutSuccessesIsReportedToo() {
    assertThat(empty().isClean()).isFalse();
    assertThat(RunTable.row(empty())).startsWith("c         uniform         1          0");
  }

  @Test
  void anOpenLoopIsNamedWithItsRate() {
    assertThat(RunTable.header(run("poisson", 5_000, List.of())))
        .contains("form at db:1 over separate connections")
        .contains("5,000 operations due a second (poisson), 2 threads");
  }

  @Test
  void progressRewritesItsLineOnATerminal() {
    StringWriter text = new StringWriter();
    ProgressLine line = new ProgressLine(new PrintWriter(text), true);
    line.begin("a 64");
    Stats stats = new Stats();
    stats.recordSuccess(LoadOperation.Kind.READ, 9, 1);
    line.accept(new LoadRun.Tick(LoadRun.Phase.WARM_UP, 1_000_000_000L, 1_000, stats));
    line.accept(new LoadRun.Tick(LoadRun.Phase.MEASURE, 1_000_000_000L, 1_000_000, stats));
    assertThat(text.toString())
        .startsWith("a 64  warm-up")
        .contains("1,000,000 ops/s")
        .contains("\ra 64  measure")
        .doesNotContain("\n");
  }
}
