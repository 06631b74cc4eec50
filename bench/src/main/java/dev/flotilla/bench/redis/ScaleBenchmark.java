package dev.flotilla.bench.redis;

import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.protocol.RespProtocol;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.ScalePage;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code bench/run scale} command. Its clusters run one after another. */
@Command(
    name = "scale",
    description = {
      "Measures what more groups and balancers cost, and what more disks gain.",
      "groups: three nodes get 16 connections per group, at most 768, on 20,000 keys. --warmup includes loading them and starting three more balancers.",
      "disks: six groups on three and on six nodes get SETs of 16 KiB on 1,000 keys. Capping their disks needs root. Capped runs last three times --seconds."
    })
public final class ScaleBenchmark extends Benchmark {
  private static final int BALANCERS = 4;
  private static final int KEYS = 20_000;
  private static final int CONNECTIONS_PER_GROUP = 16;
  private static final int MAX_CONNECTIONS = 768;
  private static final double LEAD_IN_SECONDS = 0.3;
  private static final int DISK_GROUPS = 6;
  private static final int DISK_CONNECTIONS = 48;

  /** The servers' request timeout, after which they have given up a failed run's requests. */
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(5);

  private enum Part {
    GROUPS,
    DISKS
  }

  @Option(names = "--only", split = ",", paramLabel = "PART", description = "The parts to run.")
  private List<Part> parts = List.of(Part.values());

  @Option(names = "--groups", split = ",", paramLabel = "N", description = "The numbers of groups.")
  private List<Integer> groupCounts = List.of(3, 12, 48);

  @Option(names = "--disk-mib", paramLabel = "N", description = "A capped disk's MiB per second.")
  private int diskMib = 4;

  @Option(
      names = "--quick",
      description = "A smoke test: one short round, without the C2 compiler.")
  private boolean quick;

  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 2.5, /* warmup= */ 90);

  public ScaleBenchmark(BenchWorkspace workspace) {
    super(workspace, /* basePort= */ 26_080);
  }

  @Override
  protected Scale validateOptions() {
    require(against == null, "--against: scale measures one build");
    require(groupCounts.stream().allMatch(groups -> groups >= 1), "--groups: at least 1");
    require(diskMib >= 1, "--disk-mib: at least 1");
    if (quick) {
      timing = new Timing(/* rounds= */ 1, /* seconds= */ 1, /* warmup= */ 1);
    }
    return timing.scale();
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    boolean succeeded = true;
    if (parts.contains(Part.GROUPS)) {
      for (int groups : groupCounts) {
        succeeded &=
            builds.run(
                groups + " groups", (testbed, runner) -> measureGroups(testbed, runner, groups));
      }
    }
    if (parts.contains(Part.DISKS)) {
      for (int nodes : List.of(3, 6)) {
        succeeded &=
            builds.run(nodes + " nodes", (testbed, runner) -> measureDisks(testbed, runner, nodes));
      }
    }
    return succeeded ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  private void measureGroups(Testbed testbed, TrialRunner runner, int groups)
      throws IOException, InterruptedException {
    ScaleCluster cluster =
        new ScaleCluster(testbed, groups, /* nodeCount= */ 3, /* usesC2= */ !quick);
    long startNanos = System.nanoTime();
    int port = cluster.ports().getFirst();
    CommandLoads commands = new CommandLoads("bench-", quick ? KEYS / 10 : KEYS, testbed.log);
    commands.fillStringsOneByOne(port);
    CommandLoop set = commands.set(port, /* waitAof= */ false);
    Map<String, CommandLoop> loads = new LinkedHashMap<>();
    loads.put("SET", set);
    loads.put("GET", commands.get(port));
    loads.put("MULTI", commands.multi(port, /* waitAof= */ false));
    // Pipelines come last, because those of several balancers contend for locks and may time out.
    loads.put(
        "SET in pipelines of 16",
        commands.pipelines(port, /* writes= */ true, /* waitAof= */ false));
    int connections = Math.min(MAX_CONNECTIONS, CONNECTIONS_PER_GROUP * groups);

    // The balancers take turns, so that their code is equally well compiled.
    cluster.startBalancers(BALANCERS);
    testbed.log.print("warming up");
    do {
      for (CommandLoop load : loads.values()) {
        for (int each : cluster.ports()) {
          load.through(List.of(each), Scale.CLIENTS).run(0, timing.seconds / 5);
        }
      }
    } while (System.nanoTime() - startNanos < timing.warmup * 1e9);

    // Runs with timeouts take long, so they are not repeated.
    Set<String> failed = new HashSet<>();
    for (Map.Entry<String, CommandLoop> load : loads.entrySet()) {
      runner.runRoundRobin(
          List.of(1, BALANCERS),
          (round, balancers) -> {
            String variant = ScalePage.variant(load.getKey(), balancers, groups);
            if (failed.contains(variant)) {
              return;
            }
            cluster.useBalancers(balancers);
            if (load.getKey().equals("GET")) {
              commands.fillCaches(cluster.ports());
            } else {
              set.through(cluster.ports(), Scale.CLIENTS).run(0, LEAD_IN_SECONDS);
            }
            CommandLoop loop = load.getValue().through(cluster.ports(), connections);
            Sample sample =
                cluster.measure(Experiment.SCALE_GROUPS, variant, round, loop, timing.seconds);
            runner.add(List.of(sample));
            if (sample.failures() > 0) {
              failed.add(variant);
              Thread.sleep(RECOVERY_TIME);
            }
          });
    }
  }

  private void measureDisks(Testbed testbed, TrialRunner runner, int nodes)
      throws IOException, InterruptedException {
    // C2 would keep the cores busy for minutes, and they must not be the limit here.
    ScaleCluster cluster = new ScaleCluster(testbed, DISK_GROUPS, nodes, /* usesC2= */ false);
    CommandLoop load =
        new CommandLoop(
            cluster.ports(),
            DISK_CONNECTIONS,
            new RespProtocol(1, /* waitsForDisks= */ false),
            CommandLoads.writes(new Dataset("bench-", 1_000, 16 << 10)),
            testbed.log);
    for (boolean capped : List.of(false, true)) {
      if (capped) {
        cluster.limitDisks((long) diskMib << 20);
      }
      String variant = nodes + " nodes, " + (capped ? diskMib + " MiB/s each" : "no cap");
      // A capped run is longer, because each new log file is filled with zeros in one burst.
      double seconds = (capped ? 3 : 1) * timing.seconds;
      load.run(0, (capped ? 2 : 4) * timing.seconds);
      runner.runRounds(
          timing.rounds,
          round ->
              runner.add(
                  List.of(cluster.measure(Experiment.SCALE_DISKS, variant, round, load, seconds))));
    }
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    return ScalePage.summary(run);
  }
}
