package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogsCommandTest {
  @TempDir Path directory;

  private final CommandRun run = new CommandRun();

  private void write(String file, String text) throws IOException {
    Path logs = Files.createDirectories(directory.resolve("logs"));
    Files.writeString(
        logs.resolve(file), text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private Path clusterFile(String host) throws IOException {
    return Files.writeString(
        Files.createDirectory(directory.resolve("etc")).resolve("cluster.yaml"),
        """
        cluster: shop
        data-dir: ..
        tls: tls
        groups: [{name: g1, nodes: [n1]}]
        nodes: [{name: n1, grpc: "%s:7001"}]
        """
            .formatted(host));
  }

  private static String at(int second, String text) {
    return String.format("2026-11-21T14:55:%02d.000Z %s\n", second, text);
  }

  private int logs(String... arguments) {
    return logs(millis -> {}, arguments);
  }

  /**
   * Runs the command. With {@code -f}, it stops after four polls and calls the sleeper after each
   * empty one.
   */
  private int logs(Poller.Sleeper sleeper, String... arguments) {
    List<String> all = new ArrayList<>(List.of("--data-dir", directory.toString()));
    all.addAll(List.of(arguments));
    AtomicInteger looks = new AtomicInteger();
    return run.run(
        new LogsCommand(run.terminal, sleeper, () -> () -> looks.incrementAndGet() > 4),
        all.toArray(String[]::new));
  }

  @Test
  void oneLogIsShownAsItIs() throws IOException {
    write("flotilla.log", at(1, "one") + at(2, "two") + at(3, "three"));
    write("flotilla.audit.jsonl", "{}\n");
    write("up.out", "Ready\n");
    assertThat(logs("--lines", "2")).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).isEqualTo(at(2, "two") + at(3, "three"));
  }

  @Test
  void aClusterFileLeadsToItsLogs() throws IOException {
    write("n1.log", at(1, "one"));
    Path file = clusterFile("127.0.0.1");
    assertThat(run.run(new LogsCommand(run.terminal), "--cluster", file.toString()))
        .as(run::err)
        .isEqualTo(ExitCode.DONE);
    assertThat(run.out()).isEqualTo(at(1, "one"));
  }

  @Test
  void linesOfSeveralLogsArePrefixedWithTheirSource() throws IOException {
    write("n1.log", at(1, "one"));
    write("balancer.log", at(2, "two"));
    assertThat(logs()).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).isEqualTo("n1 | " + at(1, "one") + "balancer | " + at(2, "two"));
  }

  @Test
  void oneProgramsLogIsShownAlone() throws IOException {
    write("n1.log", at(1, "one"));
    write("balancer.log", at(2, "two"));
    write("up.out", "Ready\n");
    assertThat(logs("balancer")).isEqualTo(ExitCode.DONE);
    assertThat(logs("up")).isEqualTo(ExitCode.DONE);
    assertThat(run.out()).isEqualTo(at(2, "two") + "Ready\n");
  }

  @Test
  void auditMergesTheEventsOfAllNodes() throws IOException {
    String first =
        "{\"at\":\"2026-11-21T14:55:01Z\",\"node\":\"n2\",\"event\":\"x\",\"text\":\"a\"}";
    String second =
        "{\"at\":\"2026-11-21T14:55:02Z\",\"node\":\"n1\",\"event\":\"x\",\"text\":\"b\"}";
    write("n1.audit.jsonl", second + "\n");
    write("n2.audit.jsonl", first + "\n");
    assertThat(logs("audit")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly("2026-11-21T14:55:01Z  n2  x: a", "2026-11-21T14:55:02Z  n1  x: b");
    assertThat(logs("audit", "-o", "json", "--grep", "n2")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines().getLast()).isEqualTo(first);
  }

  @Test
  void jsonOutputIsOneDocumentPerLine() throws IOException {
    write("n1.log", "plain \"text\"\n");
    assertThat(logs("-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly("{\"source\":\"n1\",\"line\":\"plain \\\"text\\\"\"}");
  }

  @Test
  void followPrintsNewLinesUntilItIsStopped() throws IOException {
    write("n1.log", at(1, "one"));
    AtomicInteger pauses = new AtomicInteger();
    Poller.Sleeper meanwhile =
        millis -> {
          try {
            write("n1.log", at(2, "pause " + pauses.incrementAndGet()));
          } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
          }
        };
    assertThat(logs(meanwhile, "-f")).isEqualTo(ExitCode.DONE);
    // Polls 1 and 3 find nothing and sleep; polls 2 and 4 find the lines written meanwhile.
    assertThat(run.out()).isEqualTo(at(1, "one") + at(2, "pause 1") + at(2, "pause 2"));
  }

  @Test
  void anUnknownNameExitsWithNotFoundAndSuggestsAnExistingLog() throws IOException {
    write("flotilla.log", "");
    assertThat(logs("n1")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run.err()).contains("There is no log of n1", "flotilla logs flotilla --grep n1");
  }

  @Test
  void noLogsExitsWithFailedAndSuggestsStartingACluster() {
    assertThat(logs()).isEqualTo(ExitCode.FAILED);
    assertThat(run.err())
        .contains("There are no logs in", "Start a cluster with: flotilla start", "--cluster");
  }

  @Test
  void aRemoteClusterGetsAdviceToReadLogsOnItsOwnMachines() throws IOException {
    Path file = clusterFile("10.0.0.1");
    assertThat(run.run("logs", "--cluster", file.toString())).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("on its own machine").doesNotContain("flotilla start");
  }

  @Test
  void aNegativeLineCountIsAUsageError() throws IOException {
    write("n1.log", "");
    assertThat(logs("--lines", "-1")).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void anAuditEventIsFormattedAsOneLineOfText() {
    assertThat(
            LogsCommand.formatAuditEvent(
                "{\"at\":\"2026-11-21T14:55:45Z\",\"number\":3,\"node\":\"n2\","
                    + "\"event\":\"leader\",\"group\":\"g1\",\"term\":4,\"leader\":\"n2\","
                    + "\"text\":\"n2 leads g1 (term 4)\"}"))
        .isEqualTo("2026-11-21T14:55:45Z  n2 g1  leader: n2 leads g1 (term 4)");
    assertThat(
            LogsCommand.formatAuditEvent(
                "{\"at\":\"2026-11-21T14:55:45Z\",\"node\":\"n2\",\"event\":\"started\","
                    + "\"text\":\"the node runs\"}"))
        .isEqualTo("2026-11-21T14:55:45Z  n2  started: the node runs");
  }

  @Test
  void aLineThatIsNotAnAuditEventIsLeftUnchanged() {
    assertThat(LogsCommand.formatAuditEvent("{\"at\":1}")).isEqualTo("{\"at\":1}");
    assertThat(LogsCommand.formatAuditEvent("{\"at\":")).isEqualTo("{\"at\":");
    assertThat(LogsCommand.formatAuditEvent("")).isEmpty();
  }

  @Test
  void aMassDeletionIsShownOnceAlthoughEveryNodeLogsIt() throws IOException {
    for (String node : List.of("n1", "n2")) {
      for (int second = 1; second <= 2; second++) {
        write(
            node + ".audit.jsonl",
            "{\"at\":\"2026-11-21T14:55:0%dZ\",\"node\":\"%s\",".formatted(second, node)
                + "\"event\":\"mass-deletion\",\"text\":\"ann began FLUSHALL\"}\n");
      }
    }

    assertThat(logs("audit", "--grep", "mass-deletion", "--lines", "2")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly(
            "2026-11-21T14:55:01Z  n1  mass-deletion: ann began FLUSHALL",
            "2026-11-21T14:55:02Z  n1  mass-deletion: ann began FLUSHALL");
  }
}
