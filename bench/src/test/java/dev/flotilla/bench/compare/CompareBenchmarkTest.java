package dev.flotilla.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.flotilla.bench.fake.InMemoryDrivers;
import dev.flotilla.bench.report.ResultFiles;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;

/** Tests the comparison benchmark with real processes: a client JVM and an idle dummy server. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("slow")
final class CompareBenchmarkTest {

  @TempDir private Path folder;

  private final StringWriter told = new StringWriter();
  private final List<String> trials = new ArrayList<>();
  private final List<Process> servers = new ArrayList<>();

  @Test
  void everySystemHasATrialInEachRoundAndNothingStays() throws Exception {
    int exitCode = compare(system("a", 0), system("absent", 0), system("b", 0));

    assertThat(exitCode).as(told.toString()).isZero();
    assertThat(trials).containsExactly("a", "b", "b", "a");
    assertThat(samples())
        .extracting(Sample::round, CompareBenchmarkTest::systemOf)
        .containsExactly(
            tuple(1, "a"),
            tuple(1, "a"),
            tuple(1, "b"),
            tuple(1, "b"),
            tuple(2, "b"),
            tuple(2, "b"),
            tuple(2, "a"),
            tuple(2, "a"));
    assertThat(samples())
        .allMatch(sample -> sample.perSecond() > 0 && sample.detail("slowest, ms") > 0);
    assertThat(folder.resolve("bench/compare/target/complete/benchmarks.md"))
        .content(StandardCharsets.UTF_8)
        .contains("| Flotilla, a, one client, 2 in flight | 2 × 0 s |", "| b | 1 | the setup |")
        .doesNotContain("absent");
    assertThat(servers).hasSize(4).noneMatch(Process::isAlive);
    try (var left = Files.list(folder.resolve("work"))) {
      assertThat(left.map(path -> path.getFileName().toString())).containsExactly("pids");
    }
  }

  @Test
  void aTrialThatBreaksOffIsTriedOnceMoreAndTheOthersGoOn() throws Exception {
    int exitCode = compare(system("a", 1), system("b", 9));

    assertThat(trials).containsExactly("a", "a", "b", "b", "b", "b", "a");
    assertThat(exitCode).isEqualTo(ExitCode.SOFTWARE);
    assertThat(samples()).extracting(CompareBenchmarkTest::systemOf).containsOnly("a");
    assertThat(told.toString()).contains("b failed", "no luck", "2 trials without a result");
  }

  @Test
  void theSystemsNamesEverySystemAndClientTypeOnce() {
    List<SystemUnderTest> all = Systems.all(1_024);

    assertThat(all).extracting(SystemUnderTest::name).doesNotHaveDuplicates();
    assertThat(all)
        .allSatisfy(system ->
            assertThat(system.clientTypes())
                .isNotEmpty()
                .extracting(SystemUnderTest.ClientType::name)
                .doesNotHaveDuplicates());
    assertThat(
            all.stream()
                .flatMap(system ->
                    system.clientTypes().stream()
                        .map(type -> system.subject() + system.variant(type, 1))))
        .doesNotHaveDuplicates();
  }

  private int compare(SystemUnderTest... systems) throws IOException {
    BenchWorkspace workspace =
        new BenchWorkspace(folder, Files.createDirectory(folder.resolve("work")), folder, "");
    CompareBenchmark.Load load = new CompareBenchmark.Load(50, List.of(2), 0.05, 0.05);
    return new CommandLine(new CompareBenchmark(workspace, _ -> List.of(systems), load))
        .setOut(new PrintWriter(Writer.nullWriter()))
        .setErr(new PrintWriter(told, true))
        .execute("--rounds=2", "--warmup=0.02", "--seconds=0.05");
  }

  private List<Sample> samples() throws IOException {
    return ResultFiles.read(folder.resolve("bench/compare/target/complete/results.jsonl"))
        .samples();
  }

  private static String systemOf(Sample sample) {
    return sample.variant().substring(0, sample.variant().indexOf(','));
  }

  private SystemUnderTest system(String name, int failures) {
    return new SystemUnderTest(
        name,
        Subject.FLOTILLA,
        name,
        "the setup",
        "",
        new IdleServer(name, failures),
        InMemoryDrivers.class.getName(),
        List.of(new SystemUnderTest.ClientType("only", "one client")));
  }

  private final class IdleServer implements ServerStarter {
    private final String name;
    private int failuresLeft;

    IdleServer(String name, int failures) {
      this.name = name;
      this.failuresLeft = failures;
    }

    @Override
    public String version(BenchEnvironment environment) throws IOException {
      if (name.equals("absent")) {
        throw new IOException("not installed");
      }
      return "1";
    }

    @Override
    public String clientClassPath(BenchEnvironment environment) {
      return System.getProperty("java.class.path");
    }

    @Override
    public Servers start(BenchEnvironment environment, Processes processes) throws IOException {
      trials.add(name);
      if (failuresLeft > 0) {
        failuresLeft--;
        throw new IOException("no luck");
      }
      Process server = processes.start("server", List.of("sleep", "600"), Map.of());
      servers.add(server);
      return new Servers("", List.of("127.0.0.1:1"), List.of(server.pid()));
    }
  }
}
