package dev.flotilla.bench.growth;

import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.report.GrowthPage;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.server.CompetitorServers;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.targets.StartParts;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run growth} command, which measures the cost of background work, scaling with
 * the number of groups, idle usage and warm-up time. {@link Builds} are the Flotilla checkouts
 * under test, each with a {@link Testbed} that runs its servers, and {@link Scale} is the size of
 * the run.
 */
@Command(
    name = "growth",
    description = {
      "Measures how slot migrations and backups affect clients, how write throughput scales with groups, and what an idle or a new cluster needs. Prints each result with its target.",
      "All parts except scale share one warm cluster. Each sample is saved immediately, in a directory named after the selected parts. If a part fails, the others still run, and the exit code is 1."
    })
public final class GrowthBenchmark extends Benchmark {
  private static final int MIN_KEYS = 1_000;
  private static final int MAX_GROUPS = 16;

  /**
   * The minimum CPU limit of a node, in percent of a core. A lower limit would need a cgroup quota
   * below the kernel's minimum of 1 ms.
   */
  private static final int MIN_SHARE = 5;

  /**
   * The parts of the benchmark, in the order in which they run. {@code START} needs a new cluster,
   * and {@code MOVE} (slot migration) fills the cluster with keys. {@code START} measures the
   * warm-up time, {@code LIGHT} the disk writes under light load, {@code REQUESTS} reads and writes
   * without background work, {@code GROUPS} many groups on shared nodes, {@code ARCHIVE} continuous
   * log archiving, and {@code SCALE} groups on dedicated nodes.
   */
  enum Part {
    START,
    LIGHT,
    IDLE,
    REQUESTS,
    GROUPS,
    MOVE,
    BACKUP,
    ARCHIVE,
    EXPORT,
    FAILOVER,
    SCALE;

    /** Returns the running systems that this part reuses from earlier parts. */
    Set<Kind> reusedSystems() {
      return switch (this) {
        case START, SCALE -> Set.of();
        case IDLE -> Set.of(Kind.FLOTILLA, Kind.ETCD);
        default -> Set.of(Kind.FLOTILLA);
      };
    }
  }

  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 5, /* warmup= */ 90);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description =
          "The parts to run: start, light, idle, groups, move, backup, archive, export and scale. The parts requests and failover are for --against, and run only if they are named.",
      showDefaultValue = Visibility.NEVER)
  private List<Part> only = List.of();

  @Option(
      names = "--keys",
      paramLabel = "N",
      description =
          "Number of keys, with 256-byte values, in the parts move, backup, archive and export.")
  private int keys = 3_000_000;

  @Option(names = "--rate", description = "Writes per second in the part light.")
  private double rate = 1_800;

  @Option(
      names = "--groups",
      split = "[ ,]+",
      splitSynopsisLabel = ",",
      defaultValue = "1,3,6",
      paramLabel = "N",
      description = "The numbers of groups under load in the part scale.")
  private List<Integer> groups = List.of();

  @Option(
      names = "--share",
      paramLabel = "PERCENT",
      description = "CPU limit per node in the part scale, as a share of one core.")
  private int share = 8;

  public GrowthBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 20_080);
  }

  @Override
  protected Scale validateOptions() {
    require(
        keys >= MIN_KEYS && keys <= Dataset.MAX_INITIAL_KEYS, "--keys: from 1,000 to 10,000,000");
    require(rate > 0, "--rate: more than 0");
    require(
        groups.stream().allMatch(count -> count >= 1 && count <= MAX_GROUPS),
        "--groups: from 1 to " + MAX_GROUPS);
    require(share >= MIN_SHARE, "--share: at least " + MIN_SHARE);
    return timing.scale();
  }

  private Set<Part> parts() {
    return only.isEmpty()
        ? EnumSet.complementOf(EnumSet.of(Part.REQUESTS, Part.FAILOVER))
        : EnumSet.copyOf(only);
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    List<String> failed = new ArrayList<>();
    for (Part part : parts()) {
      if (!builds.run(RunLog.label(part), (testbed, runner) -> measure(part, testbed, runner))) {
        failed.add(RunLog.label(part));
      }
    }
    if (failed.isEmpty()) {
      return ExitCode.OK;
    }
    spec.commandLine()
        .getErr()
        .println("error: parts have failed; repeat them with --only " + String.join(",", failed));
    return ExitCode.SOFTWARE;
  }

  private void measure(Part part, Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    testbed.discardAllExcept(part.reusedSystems());
    GrowthRun run = new GrowthRun(testbed, runner, timing, keys);
    try {
      switch (part) {
        case START -> new WarmUpTimePart(run).measure();
        case LIGHT -> new LightLoadParts(run).measureSmallWrites(rate);
        case IDLE -> new LightLoadParts(run).measureIdle();
        case REQUESTS -> new RequestsPart(run).measure();
        case GROUPS -> new GroupParts(run).measureManyGroups();
        case MOVE -> new BackgroundParts(run).measureMove();
        case BACKUP -> new BackgroundParts(run).measureBackup();
        case ARCHIVE -> new BackgroundParts(run).measureArchiving();
        case EXPORT -> new BackgroundParts(run).measureExport();
        case FAILOVER -> {
          run.warmCluster();
          // StartParts has the measurements that kill and restart processes.
          new StartParts(testbed, runner, timing.scale()).measureFailover();
        }
        case SCALE -> new GroupParts(run).measureScaling(groups, share);
      }
    } catch (IOException | RuntimeException e) {
      // Discard everything, because a leftover migration or backup service would disturb the next
      // parts.
      if (!testbed.isClosed()) {
        testbed.log.print("%s", testbed.logTails());
        testbed.discardAll();
      }
      throw e;
    }
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    return parts().contains(Part.LIGHT) || parts().contains(Part.IDLE)
        ? Map.of("etcd", new CompetitorServers.Etcd())
        : Map.of();
  }

  /**
   * Returns a directory named after the selected parts, so that a partial run does not overwrite
   * other results.
   */
  @Override
  protected Path resultsDirectory() {
    return super.resultsDirectory()
        .resolve(
            only.isEmpty()
                ? "all"
                : parts().stream().map(RunLog::label).collect(Collectors.joining("-")));
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    return GrowthPage.targets(run);
  }
}
