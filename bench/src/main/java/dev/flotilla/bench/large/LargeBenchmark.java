package dev.flotilla.bench.large;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.report.LargePage;
import dev.flotilla.bench.report.LargeResult;
import dev.flotilla.bench.server.Machine;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Converters;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import java.io.IOException;
import java.time.Clock;
import java.time.LocalDate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run large} command, which checks the memory usage and CPU time of one large
 * group. The command compares two data sizes within a single run, so it has no repeated rounds.
 * {@link Builds} are the Flotilla checkouts under test, each with a {@link Testbed} that runs its
 * servers.
 */
@Command(
    name = "large",
    description = {
      "Checks that one large group stays within its processes' memory limits.",
      "Loads it, kills and restarts it, reads it back and copies it to a new member: first with a tenth of the keys, then with all.",
      "Exit code 1 if a key is wrong, a process exits or exceeds its memory, or a phase needs more than ten times the CPU time for ten times the keys.",
      "With --against, the builds run one after the other."
    })
public final class LargeBenchmark extends Benchmark {

  @Option(names = "--keys", description = "Number of keys, from 1,000 to a billion.")
  private int keys = 10_000_000;

  @Option(
      names = "--value-bytes",
      paramLabel = "SIZE",
      converter = Converters.Bytes.class,
      description = "Value size in bytes, at most 4,096.")
  private int valueBytes = 100;

  @Option(
      names = "--replicas",
      description = "Number of replicas, from 1 to 5, excluding the new member.")
  private int replicas = 3;

  @Option(
      names = "--hard-cap",
      description =
          "Runs each process in a cgroup that is limited to --memory, without swap. Needs root.")
  private boolean hardCap;

  public LargeBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 26_080);
  }

  @Override
  protected Scale validateOptions() {
    require(keys >= 1_000 && keys <= 1_000_000_000, "--keys: from 1,000 to a billion");
    require(valueBytes >= 1 && valueBytes <= 4_096, "--value-bytes: from 1 to 4,096");
    require(replicas >= 1 && replicas <= 5, "--replicas: from 1 to 5");
    // One round, and not shortened to a smoke test.
    return new Scale(1, /* quick= */ false);
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, (testbed, _) -> check(testbed));
  }

  private void check(Testbed testbed) throws IOException, InterruptedException {
    LargeResult result = runPhases(testbed);
    print(LargePage.section(result));

    if (!result.violations().isEmpty()) {
      throw new IOException(String.join("; ", result.violations()));
    }
  }

  /**
   * Runs the phases (load, restart, read, count, and copy to a new member) on a cluster whose
   * resource usage is metered.
   */
  private LargeResult runPhases(Testbed testbed) throws IOException, InterruptedException {
    LargeResult.Setup setup =
        new LargeResult.Setup(
            Machine.describe(testbed.environment.checkout()),
            LocalDate.now(Clock.systemUTC()).toString(),
            Machine.hardware(),
            keys,
            valueBytes,
            new BulkKeys(valueBytes).bytes(keys),
            replicas,
            memoryMib(),
            hardCap);
    Processes processes = testbed.newProcesses("large");
    MeteredCluster cluster =
        new MeteredCluster(
            testbed.environment,
            processes,
            replicas,
            setup.memoryMib(),
            hardCap ? testbed.cgroups : null);
    LargeRun run = new LargeRun(cluster, setup, testbed.log);
    try {
      run.run();
      return new LargeResult(setup, run.steps(), "");
    } catch (IOException | RuntimeException e) {
      testbed.log.print("%serror: %s", processes.logTails(), e);
      return new LargeResult(setup, run.steps(), cause(cluster, e));
    } finally {
      testbed.discard(processes);
    }
  }

  /** Describes why the run failed. If a process has exited, that is reported as the root cause. */
  private static String cause(MeteredCluster cluster, Exception failure) {
    try {
      cluster.checkAlive();
      return String.valueOf(failure.getMessage()).lines().findFirst().orElse("failed");
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
