package dev.flotilla.bench.testbed;

import dev.flotilla.bench.report.ResultFiles;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.TurnsPage;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Machine;
import dev.flotilla.bench.server.Starter;
import dev.flotilla.text.Sizes;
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
 * A command of {@code bench/run}. This class has the options that all share, sets up the builds,
 * and stores and prints their results. Exit codes: 0 done, 1 failed, 2 usage.
 */
@Command(abbreviateSynopsis = true, showDefaultValues = true, sortOptions = false)
public abstract class Benchmark implements Callable<Integer> {
  private static final int MIN_MEMORY_MIB = 512;

  /** Beyond all ports that one build uses. */
  private static final int OTHER_BUILD_PORTS = 500;

  // Of this build, and of those that it is measured against.
  private static final List<String> FILES =
      List.of("results.jsonl", "against.jsonl", "against-2.jsonl");
  private static final List<String> PREFIXES = List.of("this   ", "other  ", "third  ");

  protected final BenchWorkspace workspace;

  @Option(
      names = "--against",
      paramLabel = "CHECKOUT",
      description =
          "Another built checkout, which gets the same load in turns with this one. May be given twice. Prints the ratios.")
  protected @Nullable List<Path> against;

  @Option(
      names = "--memory",
      paramLabel = "SIZE",
      description = "The setting of each of Flotilla's processes.")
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

  /** Checks the options, and returns the rounds of the run. */
  protected abstract Scale plan();

  /** Returns the exit code. */
  protected abstract int measure(Builds builds) throws IOException, InterruptedException;

  @Override
  public Integer call() throws IOException, InterruptedException {
    require(memoryMib() >= MIN_MEMORY_MIB, "--memory: at least " + MIN_MEMORY_MIB + "MiB");
    require(others().size() < FILES.size(), "--against: at most twice");
    for (Path other : others()) {
      require(
          Files.isExecutable(other.resolve("flotilla")),
          "--against: there is no checkout of Flotilla in " + other);
    }
    Scale scale = plan();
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

  private List<Path> others() {
    return against == null ? List.of() : against;
  }

  private List<Builds.Build> builds() throws IOException, InterruptedException {
    List<Path> checkouts = new ArrayList<>(List.of(workspace.root()));
    for (Path other : others()) {
      checkouts.add(other.toRealPath());
    }
    long startNanos = System.nanoTime();
    List<Builds.Build> builds = new ArrayList<>();
    for (int i = 0; i < checkouts.size(); i++) {
      String prefix = against == null ? "" : PREFIXES.get(i);
      RunLog log = new RunLog(spec.commandLine().getErr(), startNanos, prefix);
      BenchEnvironment environment =
          new BenchEnvironment(
              workspace.root(), checkouts.get(i), basePort + i * OTHER_BUILD_PORTS);
      Testbed testbed = new Testbed(environment, workspace, memoryMib(), log);
      Path file = Files.createDirectories(folder()).resolve(FILES.get(i));
      builds.add(new Builds.Build(testbed, begin(testbed), results -> store(results, file)));
    }
    for (String file : FILES) {
      Files.deleteIfExists(folder().resolve(file));
    }
    return builds;
  }

  /** The results that a build starts with. */
  protected StoredRun begin(Testbed testbed) throws IOException, InterruptedException {
    Map<String, String> versions = new TreeMap<>();
    for (Map.Entry<String, Starter> program : programs().entrySet()) {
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

  /** The systems whose versions the results name. */
  protected Map<String, Starter> programs() {
    return Map.of();
  }

  /** Has the results of the last run, and their page. */
  protected Path folder() {
    return workspace.root().resolve("bench/target/results").resolve(spec.name());
  }

  protected void store(StoredRun results, Path file) throws IOException {
    ResultFiles.store(results, file);
  }

  /** Prints the stored results, and writes them to a page. */
  protected void report() throws IOException {
    List<StoredRun> runs = new ArrayList<>();
    List<String> sections = new ArrayList<>();
    for (String file : FILES) {
      if (Files.exists(folder().resolve(file))) {
        StoredRun run = ResultFiles.read(folder().resolve(file));
        runs.add(run);
        sections.add(TurnsPage.section(run));
        sections.add(remarks(run));
      }
    }
    if (runs.isEmpty()) {
      if (render) {
        throw new IOException("no results are stored in " + folder());
      }
      return;
    }
    for (int first = 0; first < runs.size(); first++) {
      for (StoredRun second : runs.subList(first + 1, runs.size())) {
        sections.add(TurnsPage.comparison(runs.get(first), second));
      }
    }
    String page =
        sections.stream().filter(section -> !section.isEmpty()).collect(Collectors.joining("\n"));
    print(page);
    written(Files.writeString(folder().resolve("benchmarks.md"), page));
  }

  /** What follows the tables of a build on the page. */
  protected String remarks(StoredRun run) {
    return "";
  }

  protected final void print(String page) {
    spec.commandLine().getOut().println("\n" + page);
  }

  protected final void written(Path page) {
    spec.commandLine().getErr().println("written: " + page);
  }

  /** Does the work with each build, and returns the exit code. */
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
