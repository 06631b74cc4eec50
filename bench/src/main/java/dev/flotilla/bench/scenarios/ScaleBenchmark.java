package dev.flotilla.bench.scenarios;

import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.server.ControlGroups;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * The {@code bench/run scale} command, which measures how write throughput scales with the number
 * of groups. A cgroup limits each node to a small share of a core, so that one machine can simulate
 * many.
 *
 * <p>A {@link Candidate} is a cluster and a load to measure. {@link Scale} holds the size of any
 * benchmark's run, such as its number of rounds. {@link Builds} are the Flotilla checkouts under
 * test, each with a {@link Testbed} that runs its servers.
 */
@Command(
    name = "scale",
    description = {
      "Measures how write throughput scales with groups, when every node has the same CPU limit.",
      "Each run starts a cluster, and warms it up without the limit for --warmup per group, then with the limit for half of --warmup. Exit code 78 without permission to create cgroups."
    })
public final class ScaleBenchmark extends Benchmark {
  private static final int EXIT_BAD_CONFIGURATION = 78;

  /**
   * The minimum CPU share in percent. A lower share would need a quota below the kernel's minimum
   * of 1 ms.
   */
  private static final int MIN_SHARE = 5;

  // By default, 3 rounds of 20 seconds, and a base warm-up of 45 seconds.
  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 20, /* warmup= */ 45);

  @Option(
      names = "--groups",
      split = "[ ,]+",
      splitSynopsisLabel = ",",
      defaultValue = "1,2,3,6",
      paramLabel = "N",
      description = "The numbers of groups to measure. Each group has three dedicated nodes.")
  private List<Integer> groups = List.of();

  @Option(
      names = "--share",
      paramLabel = "PERCENT",
      description = "CPU limit per node, as a share of one core.")
  private int share = 8;

  @Option(names = "--clients", description = "Clients per group, over the native stream.")
  private int clients = 64;

  public ScaleBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 21_080);
  }

  @Override
  protected Scale validateOptions() {
    require(groups.stream().allMatch(count -> count >= 1), "--groups: at least 1");
    require(share >= MIN_SHARE, "--share: at least " + MIN_SHARE);
    require(clients >= 1, "--clients: at least 1");
    return timing.scale();
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    try (ControlGroups probe = new ControlGroups()) {
      probe.limitCpu(share);
    } catch (IOException e) {
      spec.commandLine().getErr().println("error: " + e.getMessage());
      return EXIT_BAD_CONFIGURATION;
    }
    return run(
        builds,
        (testbed, runner) ->
            runner.runRoundRobin(
                groups, (round, count) -> runTrial(testbed, runner, round, count)));
  }

  private void runTrial(Testbed testbed, TrialRunner runner, int round, int count)
      throws IOException, InterruptedException {
    Deployment cluster = testbed.startFlotilla("--groups=" + count);
    LoadClient client = testbed.startWriteClient(cluster, Scale.VALUE_BYTES);
    LoadCase writes = new LoadCase(FlotillaDrivers.NATIVE_GRPC, Mix.SET, clients * count);
    // The numbers are the seconds of warm-up and of measurement. The warm-up grows with the number
    // of groups, because all nodes share the same cores.
    client.run(writes, timing.warmup * count, 1);
    for (JsonNode node : cluster.processList().path("nodes")) {
      testbed.cgroups.limitCpu(share, node.required("pid").asLong());
    }
    String variant = "%d × 3 nodes at %d %%".formatted(count, share);
    Candidate candidate =
        new Candidate(
            variant,
            cluster,
            _ -> client.run(writes, timing.warmup / 2, timing.seconds).requireNoFailures());
    runner.add(
        List.of(runner.runTrial(Experiment.SCALING, round, timing.wholeSeconds(), candidate)));
    testbed.discardAllExcept(Set.of());
  }
}
