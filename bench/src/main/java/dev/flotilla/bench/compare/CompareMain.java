package dev.flotilla.bench.compare;

import static java.util.Objects.requireNonNullElse;

import dev.flotilla.bench.compare.client.Trial;
import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.Machine;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The program that {@code bench/compare/run} starts after the build. */
@Command(
    name = "bench/compare/run",
    description = {
      "Measures Flotilla beside etcd, RheaKV, Ratis and Redis on this machine, in turns, and writes"
          + " a page with charts to bench/compare/target.",
      "Each system runs alone, from an empty disk, with every answer synced to disk first. A run of"
          + " everything takes about two hours; nothing else should run meanwhile."
    },
    abbreviateSynopsis = true,
    sortOptions = false)
public final class CompareMain implements Callable<Integer> {

  private static final List<Integer> OUTSTANDING = List.of(64, 256, 1);
  private static final int KEYS = 100_000;
  private static final int VALUE_BYTES = 128;
  private static final String RESULTS = "benchmarks/results.jsonl";

  @Option(names = "--root", hidden = true, required = true)
  private Path root = Path.of("");

  @Option(names = "--work", hidden = true, required = true)
  private Path work = Path.of("");

  @Option(
      names = "--only",
      split = ",",
      description = "These systems only: flotilla, flotilla-3, etcd, rheakv, ratis, redis.")
  private List<String> only = List.of();

  @Option(
      names = "--quick",
      description = "A smoke test of a few minutes: one round, short warm-up, unreliable figures.")
  private boolean quick;

  @Option(
      names = "--render",
      description = "Only generate the page and charts from the stored results.")
  private boolean render;

  @Option(names = "--rounds", description = "Trials per system. Default: 3.")
  private @Nullable Integer rounds;

  @Option(names = "--seconds", description = "How long each figure is measured. Default: 10.")
  private @Nullable Double seconds;

  @Option(names = "--warmup", description = "Warm-up seconds per figure. Default: 3.")
  private @Nullable Double warmup;

  @Option(names = "--base-port", description = "Base for all loopback ports. Default: 28080.")
  private int basePort = 28_080;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  private boolean help;

  @Spec private CommandSpec spec = CommandSpec.create();

  /** Ends the process: 0 done, 1 failed, 2 usage. */
  public static void main(String[] arguments) {
    CommandLine command = new CommandLine(new CompareMain());
    command.setExecutionExceptionHandler((e, line, _) -> {
      line.getErr().println("error: " + e.getMessage());
      return ExitCode.SOFTWARE;
    });
    System.exit(command.execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter log = spec.commandLine().getErr();
    Path folder = folder();
    Path results = folder.resolve(RESULTS);
    int failedTrials = 0;
    if (!render) {
      BenchEnvironment environment = new BenchEnvironment(root, basePort);
      Map<String, String> versions = versions(environment, log);
      if (versions.isEmpty()) {
        log.println("error: nothing to measure");
        return ExitCode.SOFTWARE;
      }
      Results.begin(results, head(versions));
      List<SystemUnderTest> present =
          Systems.ALL.stream().filter(system -> versions.containsKey(system.name())).toList();
      try (Suite suite = new Suite(environment, work, settings(), OUTSTANDING, log)) {
        Thread end = Thread.ofPlatform().unstarted(suite::close);
        Runtime.getRuntime().addShutdownHook(end);
        failedTrials = suite.run(present, results);
        Runtime.getRuntime().removeShutdownHook(end);
      }
    }
    new BenchmarkPage(Results.read(results), Systems.ALL).write(folder);
    log.println("Written: " + folder.resolve("benchmarks.md"));
    if (failedTrials > 0) {
      log.println("error: " + failedTrials + " trials without a result; see above");
    }
    return failedTrials == 0 ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  /** The versions of the selected, installed systems, by name. */
  private Map<String, String> versions(BenchEnvironment environment, PrintWriter log)
      throws InterruptedException {
    List<String> names = Systems.ALL.stream().map(SystemUnderTest::name).toList();
    if (!names.containsAll(only)) {
      throw new ParameterException(
          spec.commandLine(), "--only knows " + String.join(", ", names) + ", not " + only);
    }
    Map<String, String> versions = new LinkedHashMap<>();
    for (SystemUnderTest system : Systems.ALL) {
      if (only.isEmpty() || only.contains(system.name())) {
        try {
          versions.put(system.name(), system.starter().version(environment));
        } catch (IOException e) {
          log.println("left out: " + system.title() + ": " + e.getMessage());
        }
      }
    }
    log.flush();
    return versions;
  }

  private Path folder() {
    // A partial run must not replace the results of a complete one.
    boolean completeRun = only.isEmpty() && !quick;
    return root.resolve(
        completeRun ? "bench/compare/target/complete" : "bench/compare/target/trial");
  }

  private Results.Head head(Map<String, String> versions) throws IOException {
    return new Results.Head(
        LocalDate.now(Clock.systemUTC()).toString(),
        Machine.hardware(),
        Machine.java(),
        versions,
        settings());
  }

  private Trial.Settings settings() {
    return new Trial.Settings(
        requireNonNullElse(rounds, quick ? 1 : 3),
        KEYS,
        VALUE_BYTES,
        quick ? 6 : 120,
        quick ? 3 : 30,
        requireNonNullElse(warmup, quick ? 1.0 : 3.0),
        requireNonNullElse(seconds, quick ? 2.0 : 10.0),
        BenchEnvironment.SERVER_HEAP);
  }
}
