package dev.flotilla.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.flotilla.bench.compare.client.Trial.Cell;
import dev.flotilla.bench.compare.client.Trial.Settings;
import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.Processes;
import dev.flotilla.bench.compare.server.Starter;
import dev.flotilla.bench.fake.InMemoryDrivers;
import dev.flotilla.bench.load.Mix;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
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

/** Real processes: a client JVM, and a server that does nothing but be there. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("slow")
final class SuiteTest {

  private static final Settings SHORT = new Settings(2, 50, 16, 0.05, 0.05, 0.02, 0.05, "64m");

  @TempDir private Path folder;

  private final StringWriter told = new StringWriter();
  private final List<String> trials = new ArrayList<>();
  private final List<Process> servers = new ArrayList<>();

  @Test
  void everySystemHasATrialInEachRoundAndNothingStays() throws Exception {
    Path work = Files.createDirectory(folder.resolve("work"));
    Path results = startResults();
    int lost = suite(work).run(List.of(system("a", 0), system("b", 0)), results);

    assertThat(lost).as(told.toString()).isZero();
    assertThat(trials).containsExactly("a", "b", "b", "a");
    assertThat(Results.read(results).entries())
        .extracting(Results.Entry::round, Results.Entry::system)
        .containsExactly(
            tuple(1, "a"),
            tuple(1, "a"),
            tuple(1, "b"),
            tuple(1, "b"),
            tuple(2, "b"),
            tuple(2, "b"),
            tuple(2, "a"),
            tuple(2, "a"));
    assertThat(
            Results.read(results)
                .median("a", new Cell("only", Mix.GET, 2), m -> m.operations())
                .orElseThrow())
        .isPositive();
    assertThat(servers).hasSize(4).noneMatch(Process::isAlive);
    try (var left = Files.list(work)) {
      assertThat(left.map(path -> path.getFileName().toString())).containsExactly("pids");
    }
  }

  @Test
  void aTrialThatBreaksOffIsTriedOnceMoreAndTheOthersGoOn() throws Exception {
    Path work = Files.createDirectory(folder.resolve("work"));
    Path results = startResults();
    int lost = suite(work).run(List.of(system("a", 1), system("b", 9)), results);

    assertThat(trials).containsExactly("a", "a", "b", "b", "b", "b", "a");
    assertThat(lost).isEqualTo(2);
    assertThat(Results.read(results).entries()).extracting(Results.Entry::system).containsOnly("a");
    assertThat(told.toString()).contains("b failed").contains("no luck");
  }

  private Suite suite(Path work) {
    BenchEnvironment environment = new BenchEnvironment(folder, 28_080);
    return new Suite(environment, work, SHORT, List.of(2), new PrintWriter(told));
  }

  private Path startResults() throws IOException {
    Path results = folder.resolve("results.jsonl");
    Results.begin(results, new Results.Head("2026-01-02", "a machine", "a JVM", Map.of(), SHORT));
    return results;
  }

  private SystemUnderTest system(String name, int failures) {
    return new SystemUnderTest(
        name,
        name,
        "",
        "",
        new IdleServer(name, failures),
        InMemoryDrivers.class.getName(),
        List.of(new SystemUnderTest.ClientType("only", "")));
  }

  private final class IdleServer implements Starter {
    private final String name;
    private int failuresLeft;

    IdleServer(String name, int failures) {
      this.name = name;
      this.failuresLeft = failures;
    }

    @Override
    public String version(BenchEnvironment environment) {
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
