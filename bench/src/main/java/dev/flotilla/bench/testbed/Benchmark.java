package dev.flotilla.bench.testbed;

import dev.flotilla.bench.report.ResultFiles;
import dev.flotilla.bench.report.SampleTables;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Machine;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.common.text.Sizes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The base class of the {@code bench/run} commands. This class declares the common options, sets up
 * the builds (this checkout and any given with {@code --against}), and stores and prints their
 * results. The exit code is 0 on success, 1 on failure and 2 for a usage error.
 */
@Command(abbreviateSynopsis = true, showDefaultValues = true, sortOptions = false)
public abstract class Benchmark implements Callable<Integer> {
  private static final int MIN_MEMORY_MIB = 512;

  /**
   * The distance between the base ports of two builds, which exceeds the range that one build uses.
   */
  private static final int BUILD_PORT_STRIDE = 500;

  // The result files and log prefixes, for this build first and then for the --against builds.
  private static final List<String> RESULT_FILES =
      List.of("results.jsonl", "against.jsonl", "against-2.jsonl");
  private static final List<String> LOG_PREFIXES = List.of("this   ", "other  ", "third  ");

  /** The paths of this checkout ({@code root}) and of the directory for the servers' data. */
  protected final BenchWorkspace workspace;

  @Option(
      names = "--against",
      paramLabel = "CHECKOUT",
      description =
          "Another built checkout, which alternates with this one under the same load. May be given twice. Prints the ratios.")
  protected @Nullable List<Path> against;

  @Option(
      names = "--memory",
      paramLabel = "SIZE",
      description = "The memory setting of each Flotilla process.")
  protected String memory = "1GiB";

  @Option(names = "--render", description = "Only prints the results of the last run.")
  protected boolean render;

  @Option(names = "--base-port", paramLabel = "PORT", description = "Base for all loopback ports.")
  private int basePort;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  private boolean help;

  @Spec protected CommandSpec spec = CommandSpec.create();

  protected Benchmark(BenchWorkspace workspace, int basePort) {
    this.workspace = workspace;
    this.basePort = basePort;
  }

  /**
   * Validates the options, and returns the run's size: how many times each system is measured, and
   * whether the run is only a smoke test.
   */
  protected abstract Scale validateOptions();

  /** Runs the benchmark and returns the exit code. */
  protected abstract int measure(Builds builds) throws IOException, InterruptedException;

  @Override
  public Integer call() throws IOException, InterruptedException {
    require(memoryMib() >= MIN_MEMORY_MIB, "--memory: at least " + MIN_MEMORY_MIB + "MiB");
    require(otherCheckouts().size() < RESULT_FILES.size(), "--against: at most twice");
    for (Path other : otherCheckouts()) {
      require(
          Files.isExecutable(other.resolve("flotilla")),
          "--against: there is no checkout of Flotilla in " + other);
    }
    Scale scale = validateOptions();
    require(scale.rounds() >= 1, "--rounds: at least 1");
    int exitCode = ExitCode.OK;
    if (!render) {
      try (Builds builds = new Builds(builds(), scale)) {
        Thread hook = Thread.ofPlatform().unstarted(builds::close);
        Runtime.getRuntime().addShutdownHook(hook);
        exitCode = measure(builds);
        Runtime.getRuntime().removeShutdownHook(hook);
      }
    }
    report();
    return exitCode;
  }

  private List<Path> otherCheckouts() {
    return against == null ? List.of() : against;
  }

  private List<Builds.Build> builds() throws IOException, InterruptedException {
    List<Path> checkouts = new ArrayList<>(List.of(workspace.root()));
    for (Path other : otherCheckouts()) {
      checkouts.add(other.toRealPath());
    }
    long startNanos = System.nanoTime();
    List<Builds.Build> builds = new ArrayList<>();
    for (int i = 0; i < checkouts.size(); i++) {
      String prefix = against == null ? "" : LOG_PREFIXES.get(i);
      RunLog log = new RunLog(spec.commandLine().getErr(), startNanos, prefix);
      BenchEnvironment environment =
          new BenchEnvironment(
              workspace.root(), checkouts.get(i), basePort + i * BUILD_PORT_STRIDE);
      Testbed testbed = new Testbed(environment, workspace, memoryMib(), log);
      Path file = Files.createDirectories(resultsDirectory()).resolve(RESULT_FILES.get(i));
      builds.add(
          new Builds.Build(testbed, initialResults(testbed), results -> store(results, file)));
    }
    for (String file : RESULT_FILES) {
      Files.deleteIfExists(resultsDirectory().resolve(file));
    }
    return builds;
  }

  /**
   * Returns a build's initial results, which describe the environment and have no measurements yet.
   *
   * @param testbed starts and stops the systems that are measured for this build
   */
  protected StoredRun initialResults(Testbed testbed) throws IOException, InterruptedException {
    Map<String, String> versions = new TreeMap<>();
    for (Map.Entry<String, ServerStarter> program : comparedSystems().entrySet()) {
      try {
        versions.put(program.getKey(), program.getValue().version(testbed.environment));
      } catch (IOException e) {
        testbed.log.print("warning: %s", String.valueOf(e.getMessage()));
      }
    }
    return new StoredRun(
        new StoredRun.Conditions(
            Machine.describe(testbed.environment.checkout()),
            LocalDate.now(Clock.systemUTC()).toString(),
            Machine.hardware(),
            Machine.java(),
            memory,
            versions),
        List.of());
  }

  /** Returns the other systems whose versions are recorded in the results, by name. */
  protected Map<String, ServerStarter> comparedSystems() {
    return Map.of();
  }

  /** Returns the directory for the last run's results and report. */
  protected Path resultsDirectory() {
    return workspace.root().resolve("bench/target/results").resolve(spec.name());
  }

  protected void store(StoredRun results, Path file) throws IOException {
    ResultFiles.store(results, file);
  }

  /** Prints the stored results as a Markdown report, and writes the report to a file. */
  protected void report() throws IOException {
    List<StoredRun> runs = new ArrayList<>();
    List<String> sections = new ArrayList<>();
    for (String file : RESULT_FILES) {
      if (Files.exists(resultsDirectory().resolve(file))) {
        StoredRun run = ResultFiles.read(resultsDirectory().resolve(file));
        runs.add(run);
        sections.add(SampleTables.section(run));
        sections.add(reportAppendix(run));
      }
    }
    if (runs.isEmpty()) {
      if (render) {
        throw new IOException("no results are stored in " + resultsDirectory());
      }
      return;
    }
    for (int first = 0; first < runs.size(); first++) {
      for (StoredRun second : runs.subList(first + 1, runs.size())) {
        sections.add(SampleTables.comparison(runs.get(first), second));
      }
    }
    String page =
        sections.stream().filter(section -> !section.isEmpty()).collect(Collectors.joining("\n"));
    print(page);
    printReportPath(Files.writeString(resultsDirectory().resolve("benchmarks.md"), page));
  }

  /** Returns the Markdown to append after a build's tables in the report. */
  protected String reportAppendix(StoredRun run) {
    return "";
  }

  protected final void print(String page) {
    spec.commandLine().getOut().println("\n" + page);
  }

  protected final void printReportPath(Path page) {
    spec.commandLine().getErr().println("written: " + page);
  }

  /** Runs the work for each build, and returns the exit code. */
  protected final int run(Builds builds, Builds.Work work)
      throws IOException, InterruptedException {
    return builds.run(spec.name(), work) ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  protected final int memoryMib() {
    try {
      return Math.toIntExact(Sizes.parse(memory) >> 20);
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw new ParameterException(
          spec.commandLine(), "--memory: expected a size such as 512MiB or 2GiB", e);
    }
  }

  protected final void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
