package dev.flotilla.bench.compare;

import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.MarkdownText;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.core.JacksonException;

/**
 * The {@code bench/run compare} command, which compares Flotilla with similar databases. In each
 * round, each system is measured in isolation, on new servers with empty data directories. {@link
 * Builds} are the Flotilla checkouts under test, each with a {@link Testbed} that runs its servers,
 * and {@link Scale} is the size of the run.
 */
@Command(
    name = "compare",
    description = {
      "Compares Flotilla with etcd, RheaKV, Ratis and Redis, and writes a page to bench/compare/target.",
      "Each system runs alone, from an empty disk, and syncs each write to disk before it responds. It gets two minutes of writes and half a minute of reads, and then --warmup before each measurement. A full run takes about two hours; nothing else should run meanwhile."
    })
public final class CompareBenchmark extends Benchmark {
  private static final int ATTEMPTS = 2;

  /**
   * The load that is applied to each system.
   *
   * @param outstanding the concurrency levels to measure, as numbers of operations in flight
   * @param writeSeconds the length of the initial write warm-up, which is divided among the
   *     system's client types (protocols and connection models)
   * @param readSeconds the length of the initial read warm-up, which is divided likewise
   */
  record Load(int keys, List<Integer> outstanding, double writeSeconds, double readSeconds) {}

  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 10, /* warmup= */ 3);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "SYSTEM",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "These systems only: flotilla, flotilla-3, etcd, rheakv, ratis, redis.")
  private List<String> only = List.of();

  @Option(
      names = "--quick",
      description = "A smoke test of a few minutes: one round, short warm-up, unreliable figures.")
  private boolean quick;

  private final IntFunction<List<SystemUnderTest>> systemsForMemoryMib;
  private Load load;
  private Set<String> installed = Set.of();
  private int failedTrials;

  public CompareBenchmark(BenchWorkspace workspace) {
    this(workspace, Systems::all, new Load(Scale.KEYS, List.of(64, 256, 1), 120, 30));
  }

  CompareBenchmark(
      BenchWorkspace workspace, IntFunction<List<SystemUnderTest>> systemsForMemoryMib, Load load) {
    // The number is the default base port.
    super(workspace, 28_080);
    this.systemsForMemoryMib = systemsForMemoryMib;
    this.load = load;
  }

  @Override
  protected Scale validateOptions() {
    List<String> names = systems().stream().map(SystemUnderTest::name).toList();
    require(names.containsAll(only), "--only knows " + String.join(", ", names) + ", not " + only);
    if (quick) {
      CommandLine.ParseResult parsed = spec.commandLine().getParseResult();
      timing =
          new Timing(
              parsed.matchedOptionValue("--rounds", 1),
              parsed.matchedOptionValue("--seconds", 2.0),
              parsed.matchedOptionValue("--warmup", 1.0));
      load = new Load(load.keys(), load.outstanding(), 6, 3);
    }
    return timing.scale();
  }

  private List<SystemUnderTest> systems() {
    return systemsForMemoryMib.apply(memoryMib());
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    return systems().stream()
        .filter(system -> only.isEmpty() || only.contains(system.name()))
        .collect(Collectors.toMap(SystemUnderTest::name, SystemUnderTest::starter));
  }

  /**
   * Also records which systems are installed, namely those that reported a version. The others are
   * skipped.
   */
  @Override
  protected StoredRun initialResults(Testbed testbed) throws IOException, InterruptedException {
    StoredRun empty = super.initialResults(testbed);
    installed = empty.conditions().versions().keySet();
    if (installed.isEmpty()) {
      throw new IOException("nothing to measure");
    }
    return empty;
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    List<SystemUnderTest> present =
        systems().stream().filter(system -> installed.contains(system.name())).toList();
    int exitCode =
        run(
            builds,
            (testbed, runner) ->
                runner.runRoundRobin(
                    present, (round, system) -> measureWithRetry(testbed, runner, round, system)));
    if (failedTrials > 0) {
      spec.commandLine()
          .getErr()
          .println("error: " + failedTrials + " trials without a result; see above");
      return ExitCode.SOFTWARE;
    }
    return exitCode;
  }

  /**
   * Measures one system, with a retry on failure. Only the samples (one result per workload, client
   * type and concurrency level) of a complete attempt are stored.
   */
  private void measureWithRetry(
      Testbed testbed, TrialRunner runner, int round, SystemUnderTest system)
      throws IOException, InterruptedException {
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      testbed.log.print("round %d of %d: %s", round, timing.rounds, system.name());
      try {
        runner.add(measureSystem(testbed, runner, round, system));
        return;
      } catch (IOException | JacksonException e) {
        if (testbed.isClosed()) {
          throw e;
        }
        testbed.log.print("%s failed: %s%n%s", system.name(), e, testbed.logTails());
      } finally {
        testbed.discardAllExcept(Set.of());
      }
    }
    failedTrials++;
  }

  private List<Sample> measureSystem(
      Testbed testbed, TrialRunner runner, int round, SystemUnderTest system)
      throws IOException, InterruptedException {
    // The kind SERVERS stands for any system whose starter the caller supplies.
    Deployment servers = testbed.start(Kind.SERVERS, system.starter());
    String classPath = system.starter().clientClassPath(testbed.environment);
    LoadClient client =
        testbed.startClient(
            servers, classPath, servers.clientConfig(system.drivers(), load.keys()));
    List<Mix> workloads = List.of(Mix.SET, Mix.GET);
    for (Mix mix : workloads) {
      double seconds = mix == Mix.SET ? load.writeSeconds() : load.readSeconds();
      for (SystemUnderTest.ClientType type : system.clientTypes()) {
        client.run(
            new LoadCase(type.name(), mix, Scale.CLIENTS),
            0,
            seconds / system.clientTypes().size());
      }
    }
    List<Sample> samples = new ArrayList<>();
    for (SystemUnderTest.ClientType type : system.clientTypes()) {
      for (Mix mix : workloads) {
        Experiment experiment =
            mix == Mix.SET ? Experiment.COMPARED_WRITES : Experiment.COMPARED_READS;
        for (int outstanding : load.outstanding()) {
          LoadCase loadCase = new LoadCase(type.name(), mix, outstanding);
          // A candidate is a configuration to measure. Its row in the report is labeled with the
          // subject (the product) and the variant (the setup, client type and concurrency). An
          // experiment is one table of the report.
          Candidate candidate =
              new Candidate(
                  system.subject(),
                  system.variant(type, outstanding),
                  servers.pids(),
                  _ -> client.run(loadCase, timing.warmup, timing.seconds));
          samples.add(runner.runTrial(experiment, round, timing.wholeSeconds(), candidate));
        }
      }
    }
    if (!servers.allProcessesAlive()) {
      throw new IOException("a server has ended");
    }
    return samples;
  }

  /**
   * Returns a separate directory for a partial run or a comparison against another checkout, so
   * that it does not overwrite the results of a complete run.
   */
  @Override
  protected Path resultsDirectory() {
    boolean isComplete = only.isEmpty() && !quick && against == null;
    return workspace
        .root()
        .resolve("bench/compare/target")
        .resolve(isComplete ? "complete" : "trial");
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    Map<String, String> versions = run.conditions().versions();
    List<SystemUnderTest> measured =
        systems().stream().filter(system -> versions.containsKey(system.name())).toList();
    MarkdownText text = new MarkdownText();
    text.paragraph("### How each system ran");
    text.paragraph(
        "Each system runs alone, from empty directories, with %,d keys and values of %d bytes. Each server in Java has a heap of %s. A write is answered after an fsync on a majority, and every read finds its key and is linearizable, unless it is said otherwise here.",
        load.keys(), Scale.VALUE_BYTES, BenchEnvironment.SERVER_HEAP);
    text.table(3, "system", "version", "setup");
    measured.forEach(system ->
        text.row(system.name(), versions.getOrDefault(system.name(), ""), system.description()));
    measured.stream()
        .map(SystemUnderTest::caveats)
        .filter(remark -> !remark.isEmpty())
        .forEach(remark -> text.paragraph("%s", remark));
    return text.toString();
  }
}
