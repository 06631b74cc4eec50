package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.protocol.NativeDrivers;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.GrowthTrial;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ControlGroups;
import dev.flotilla.bench.server.GroupsApi;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/**
 * The parts (individual benchmarks) of the scalability suite that measure how write throughput
 * changes with the number of groups, both on shared and on dedicated nodes. The load generator's
 * drivers (sets of client connections) write directly to the nodes, over the Java client's gRPC
 * streams. {@link Scale} holds the default client count and value size of all benchmarks.
 *
 * @param run the shared context, which runs and stores the trials (measured runs). The experiment,
 *     subject and variant label a trial's result in the report, and a {@link GrowthTrial} names one
 *     combination of them
 */
record GroupParts(GrowthRun run) {
  private static final double LEAD_IN_SECONDS = 0.5;

  /** The unmeasured lead-in for CPU-limited nodes, which take longer to set up new connections. */
  private static final double LIMITED_LEAD_IN_SECONDS = 2;

  void measureManyGroups() throws IOException, InterruptedException {
    Deployment one = run.warmCluster();
    Deployment many = run.testbed().get(Kind.MANY_GROUPS);
    try (NativeDrivers oneDrivers = drivers(one);
        NativeDrivers manyDrivers = drivers(many)) {
      WriteLoad toOne = new WriteLoad(oneDrivers, data(), Scale.CLIENTS, LEAD_IN_SECONDS);
      WriteLoad toMany = new WriteLoad(manyDrivers, data(), Scale.CLIENTS, LEAD_IN_SECONDS);
      warmUp(many, toMany, run.timing().warmup);
      warmUp(one, toOne, run.shortWarmUpSeconds());
      run.runner()
          .runRoundRobin(
              List.of(GrowthTrial.ONE_GROUP, GrowthTrial.MANY_GROUPS),
              (round, kind) -> {
                boolean isOne = kind == GrowthTrial.ONE_GROUP;
                WriteLoad load = isOne ? toOne : toMany;
                run.runTrial(kind, round, isOne ? one : many, load::run);
              });
    }
  }

  /**
   * Measures scaling with each node limited to {@code share} percent of a core. All trials use one
   * cluster with the largest group count, so that the nodes are warmed up only once. A trial with
   * fewer groups writes only to those groups' keys. Each node has a separate limit, so the idle
   * nodes use none of the loaded nodes' shares.
   */
  void measureScaling(List<Integer> counts, int share) throws IOException, InterruptedException {
    try (ControlGroups probe = new ControlGroups()) {
      probe.limitCpu(share); // Fail before the long warm-up if cgroups cannot be created.
    }
    int maxGroups = Collections.max(counts);
    Deployment cluster = run.testbed().startFlotilla("--groups=" + maxGroups);
    // Only the loaded nodes reach their CPU limit. The automatic placement would consider them
    // unhealthy, and move their leaderships away.
    new GroupsApi(cluster.address()).pausePlacement();
    try (NativeDrivers drivers = drivers(cluster)) {
      Dataset data = data();
      List<List<Integer>> keysByGroup =
          List.copyOf(
              IntStream.range(0, data.initialCount())
                  .boxed()
                  .collect(
                      Collectors.groupingBy(
                          key -> drivers.groupOf(data.key(key)), TreeMap::new, Collectors.toList()))
                  .values());
      warmUp(cluster, load(drivers, data, keysByGroup), run.timing().warmup);
      for (JsonNode node : cluster.processList().path("nodes")) {
        run.testbed().cgroups.limitCpu(share, node.required("pid").asLong());
      }
      run.runner()
          .runRoundRobin(
              counts,
              (round, count) -> {
                // Some groups share their nodes with the metadata group. Each round starts with a
                // different group, so that this extra load does not bias the results.
                List<List<Integer>> order = new ArrayList<>(keysByGroup);
                Collections.rotate(order, 1 - round);
                run.runTrial(
                    Experiment.SCALING,
                    round,
                    run.timing().wholeSeconds(),
                    Subject.FLOTILLA,
                    GrowthTrial.scalingVariant(count),
                    cluster,
                    load(drivers, data, order.subList(0, count))::run);
              });
    }
  }

  private static WriteLoad load(NativeDrivers drivers, Dataset data, List<List<Integer>> groups) {
    int[] keys = groups.stream().flatMap(List::stream).mapToInt(Integer::intValue).toArray();
    return new WriteLoad(
        drivers,
        data,
        random -> keys[random.nextInt(keys.length)],
        Scale.CLIENTS * groups.size(),
        LIMITED_LEAD_IN_SECONDS);
  }

  /** Runs the load while all other systems of the benchmark are paused. */
  private void warmUp(Deployment cluster, WriteLoad load, double seconds)
      throws IOException, InterruptedException {
    double rate = run.runner().runIsolated(cluster.pids(), () -> load.run(seconds)).perSecond();
    run.testbed().log.print("warmed up over the native stream, %,.0f a second", rate);
  }

  private Dataset data() {
    return new Dataset("bench-", run.smallKeyCount(), Scale.VALUE_BYTES);
  }

  private static NativeDrivers drivers(Deployment cluster) throws IOException {
    List<String> addresses = cluster.servers.addresses();
    // Skip the balancer's address. All clients share one event loop and one Java client.
    return new NativeDrivers(
        cluster.servers.cluster(),
        addresses.subList(1, addresses.size()),
        1,
        /* separate= */ false,
        SystemDrivers.TIMEOUT);
  }
}
