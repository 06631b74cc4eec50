package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.protocol.NativeDrivers;
import dev.flotilla.bench.report.GrowthTurn;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;
import java.util.List;

/** Writes over the native stream to one group and to many, on three nodes. */
record GroupParts(GrowthRun run) {
  private static final double LEAD_IN_SECONDS = 0.5;

  void manyGroups() throws IOException, InterruptedException {
    Deployment one = run.warmCluster();
    Deployment many = run.testbed().get(Kind.MANY_GROUPS);
    try (NativeDrivers oneDrivers = drivers(one);
        NativeDrivers manyDrivers = drivers(many)) {
      WriteLoad toOne = new WriteLoad(oneDrivers, data(), Scale.CLIENTS, LEAD_IN_SECONDS);
      WriteLoad toMany = new WriteLoad(manyDrivers, data(), Scale.CLIENTS, LEAD_IN_SECONDS);
      warmUp(many, toMany, run.timing().warmup);
      warmUp(one, toOne, run.shortWarmUp());
      run.turns()
          .rotate(
              List.of(GrowthTurn.ONE_GROUP, GrowthTurn.MANY_GROUPS),
              (round, kind) -> {
                boolean isOne = kind == GrowthTurn.ONE_GROUP;
                WriteLoad load = isOne ? toOne : toMany;
                run.take(kind, round, isOne ? one : many, load::run);
              });
    }
  }

  private void warmUp(Deployment cluster, WriteLoad load, double seconds)
      throws IOException, InterruptedException {
    double rate = run.turns().alone(cluster.pids(), () -> load.run(seconds)).perSecond();
    run.testbed().log.print("warmed up over the native stream, %,.0f a second", rate);
  }

  private Dataset data() {
    return new Dataset("bench-", run.cachedKeys(), Scale.VALUE_BYTES);
  }

  private static NativeDrivers drivers(Deployment cluster) throws IOException {
    List<String> addresses = cluster.servers.addresses();
    return new NativeDrivers(
        cluster.servers.cluster(),
        addresses.subList(1, addresses.size()),
        1,
        false,
        SystemDrivers.TIMEOUT);
  }
}
