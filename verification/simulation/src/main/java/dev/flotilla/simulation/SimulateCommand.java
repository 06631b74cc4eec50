package dev.flotilla.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.common.text.Booleans;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import java.io.PrintWriter;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code simulate} command, which executes many deterministic simulation runs on all CPUs and
 * prints the progress.
 */
@Command(
    name = "simulate",
    header = "Tests whole clusters on simulated time, disks and network.",
    description = {
      "",
      "Runs real nodes, balancers and clients in one thread per run, injects the profile's",
      "faults, and checks every step and response. The same seed gives the same run. On the",
      "first failure, prints a minimised run and a replay command, and exits with 1."
    },
    sortOptions = false)
public final class SimulateCommand implements Callable<Integer> {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double NANOS_PER_HOUR = 3.6e12;
  private static final long PROGRESS_INTERVAL_NANOS = 5_000_000_000L;

  /** The number of seeds that each CPU runs between two checks of the elapsed time. */
  private static final int SEEDS_PER_CPU = 8;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--seeds",
      paramLabel = "COUNT",
      description = "Number of runs (default: ${DEFAULT-VALUE}).")
  private long seeds = 1_000;

  @Option(
      names = "--from",
      paramLabel = "SEED",
      description = "The first seed (default: ${DEFAULT-VALUE}).")
  private long from = 1;

  @Option(
      names = "--minutes",
      paramLabel = "MINUTES",
      description = "Run for this many minutes, ignoring --seeds.")
  private int minutes;

  /**
   * The family of scenarios. By default, each run enables a random subset of the fault kinds (swarm
   * testing).
   */
  @Option(
      names = "--profile",
      description = "Fault profile: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private Profile profile = Profile.SWARM;

  @Option(
      names = "--without",
      split = ",",
      paramLabel = "FAULT",
      description = "Faults to exclude: ${COMPLETION-CANDIDATES}.")
  private Set<Fault.Kind> without = EnumSet.noneOf(Fault.Kind.class);

  @Option(names = "--as-it-is", description = "Report a failing run without minimising it.")
  private boolean noShrink;

  @Option(names = "--hash", description = "Print each run's trace hash.")
  private boolean hash;

  @Option(names = "--log", description = "Print the nodes' own log lines too.")
  private boolean log;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  private boolean help;

  /** Counts how often the runs reached each noteworthy situation (coverage mark). */
  private final CoverageMarks marks = new CoverageMarks();

  private long completedRuns;
  private long virtualNanos;
  private long operations;
  private long faults;

  public static void main(String... arguments) {
    System.exit(
        new CommandLine(new SimulateCommand())
            .registerConverter(boolean.class, Booleans::parse)
            .setCommandName("flotilla simulate")
            .execute(arguments));
  }

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
      root.setLevel(log ? Level.INFO : Level.OFF);
    }
    long started = System.nanoTime();
    long lastPrintNanos = started;
    long last = minutes > 0 ? Long.MAX_VALUE : from + seeds;
    int batch = Runtime.getRuntime().availableProcessors() * SEEDS_PER_CPU;
    for (long seed = from; seed < last; seed += batch) {
      List<RunResult> results =
          LongStream.range(seed, Math.min(last, seed + batch))
              .parallel()
              .mapToObj(this::run)
              .toList();
      for (RunResult result : results) {
        if (!result.passed()) {
          reportFailure(result, out);
          return CommandLine.ExitCode.SOFTWARE;
        }
        addToTotals(result, out);
      }
      long now = System.nanoTime();
      if (now - lastPrintNanos > PROGRESS_INTERVAL_NANOS) {
        lastPrintNanos = now;
        printProgress(out, now - started);
      }
      if (minutes > 0 && now - started > minutes * 60 * NANOS_PER_SECOND) {
        break;
      }
    }
    printProgress(out, System.nanoTime() - started);
    for (CoverageMark mark : CoverageMark.values()) {
      out.printf("  %-45s %,12d%n", mark, marks.count(mark));
    }
    out.flush();
    return CommandLine.ExitCode.OK;
  }

  private RunResult run(long seed) {
    Scenario scenario = Scenarios.generate(seed, profile);
    return Simulation.run(
        scenario.withFaults(
            scenario.faults().stream().filter(fault -> !without.contains(fault.kind())).toList()));
  }

  private void addToTotals(RunResult result, PrintWriter out) {
    completedRuns++;
    marks.addAll(result.marks());
    virtualNanos += result.virtualNanos();
    operations += result.operations();
    faults += result.faults();
    if (hash) {
      out.printf("seed %d trace %016x%n", result.scenario().seed(), result.traceHash());
    }
  }

  private void reportFailure(RunResult result, PrintWriter out) {
    out.printf("%nseed %d fails: %s%n", result.scenario().seed(), result.violation());
    out.flush();
    RunResult smallest = noShrink ? result : new Shrinker(result, out::println).shrink();
    new FailureReport(smallest, profile, without).print(out);
  }

  private void printProgress(PrintWriter out, long nanos) {
    out.printf(
        "%,9d seeds %6.1f/s %8.2f virtual hours %,11d operations %,9d faults %3d of %d marks%n",
        completedRuns,
        completedRuns * NANOS_PER_SECOND / Math.max(1, nanos),
        virtualNanos / NANOS_PER_HOUR,
        operations,
        faults,
        marks.hits().size(),
        CoverageMark.values().length);
    out.flush();
  }
}
