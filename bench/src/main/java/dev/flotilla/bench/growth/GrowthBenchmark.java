package dev.flotilla.bench.growth;

import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.report.GrowthPage;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.server.PlainServers;
import dev.flotilla.bench.server.Starter;
import dev.flotilla.bench.targets.StartParts;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.Turns;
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

/** The options and the order of the parts. */
@Command(
    name = "growth",
    description = {
      "Measures what moves and backups cost clients, what many groups cost, and what an idle or a new cluster needs. Prints each result beside its target.",
      "The parts share one warm cluster. Each turn is stored at once, in a folder for the chosen parts. A part that fails does not end the others; the exit code is then 1."
    })
public final class GrowthBenchmark extends Benchmark {
  private static final int MIN_KEYS = 1_000;

  /** In the order in which they run: the first needs a new cluster, and a move fills it. */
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
    FAILOVER;

    /** The systems that it takes over from the parts before it. */
    Set<Kind> inherits() {
      return switch (this) {
        case START -> Set.of();
        case IDLE -> Set.of(Kind.FLOTILLA, Kind.ETCD);
        default -> Set.of(Kind.FLOTILLA);
      };
    }
  }

  @Mixin private Timing timing = new Timing(3, 5, 90);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description =
          "Of start, light, idle, groups, move, backup, archive and export. The parts requests and failover are for --against, and run only if they are named.",
      showDefaultValue = Visibility.NEVER)
  private List<Part> only = List.of();

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "With values of 256 bytes, in the parts move, backup, archive and export.")
  private int keys = 3_000_000;

  @Option(names = "--rate", description = "Writes a second in the part light.")
  private double rate = 1_800;

  public GrowthBenchmark(BenchWorkspace workspace) {
    super(workspace, 20_080);
  }

  @Override
  protected Scale plan() {
    require(keys >= MIN_KEYS && keys <= Dataset.MAX_LOADED, "--keys: from 1,000 to 10,000,000");
    require(rate > 0, "--rate: more than 0");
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
      if (!builds.run(RunLog.label(part), (testbed, turns) -> measure(part, testbed, turns))) {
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

  private void measure(Part part, Testbed testbed, Turns turns)
      throws IOException, InterruptedException {
    testbed.keepOnly(part.inherits());
    GrowthRun run = new GrowthRun(testbed, turns, timing, keys);
    try {
      switch (part) {
        case START -> new SpeedUpPart(run).measure();
        case LIGHT -> new LightParts(run).smallWrites(rate);
        case IDLE -> new LightParts(run).idle();
        case REQUESTS -> new RequestsPart(run).measure();
        case GROUPS -> new GroupParts(run).manyGroups();
        case MOVE -> new BackgroundParts(run).move();
        case BACKUP -> new BackgroundParts(run).backup();
        case ARCHIVE -> new BackgroundParts(run).archive();
        case EXPORT -> new BackgroundParts(run).export();
        case FAILOVER -> {
          run.warmCluster();
          new StartParts(testbed, turns, timing.scale()).failover();
        }
      }
    } catch (IOException | RuntimeException e) {
      // A move or a service that is left over would disturb the next parts.
      if (!testbed.isClosed()) {
        testbed.log.print("%s", testbed.tails());
        testbed.discardAll();
      }
      throw e;
    }
  }

  @Override
  protected Map<String, Starter> programs() {
    return parts().contains(Part.LIGHT) || parts().contains(Part.IDLE)
        ? Map.of("etcd", new PlainServers.Etcd())
        : Map.of();
  }

  /** A part that is run alone must not replace the results of the others. */
  @Override
  protected Path folder() {
    return super.folder()
        .resolve(
            only.isEmpty()
                ? "all"
                : parts().stream().map(RunLog::label).collect(Collectors.joining("-")));
  }

  @Override
  protected String remarks(StoredRun run) {
    return GrowthPage.targets(run);
  }
}
