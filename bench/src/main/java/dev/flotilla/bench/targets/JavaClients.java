package dev.flotilla.bench.targets;

import dev.flotilla.bench.compare.client.EtcdDrivers;
import dev.flotilla.bench.compare.client.FlotillaDrivers;
import dev.flotilla.bench.compare.client.Trial;
import dev.flotilla.bench.compare.client.TurnClient;
import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.PlainServers;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.load.Pace;
import dev.flotilla.bench.targets.Testbed.Kind;
import java.io.IOException;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** Load from the drivers in Java, which check every answer. */
record JavaClients(Testbed testbed, Scale scale) {
  private static final String RHEAKV_DRIVERS = "dev.flotilla.bench.compare.rheakv.RheaKvDrivers";

  // Each turn opens its connections anew, which must not fall into the measured time.
  private static final double LEAD_IN_SECONDS = 0.3;
  private static final double SEPARATE_LEAD_IN_SECONDS = 1.5;

  /** A closed loop. */
  Reading.Generator load(Kind kind, String clientType, Mix work)
      throws IOException, InterruptedException {
    return load(
        kind,
        new Trial.Cell(clientType, work, Scale.CLIENTS),
        Pace.CLOSED,
        clientType.endsWith("separate") ? SEPARATE_LEAD_IN_SECONDS : LEAD_IN_SECONDS);
  }

  /** The first turn on a system writes all keys. */
  Reading.Generator load(Kind kind, Trial.Cell cell, Pace pace, double leadInSeconds)
      throws IOException, InterruptedException {
    TurnClient client = client(kind);
    return seconds -> {
      Trial.Measured measured =
          client.take(new TurnClient.Turn(cell, pace, leadInSeconds, seconds));
      return new Reading(
          measured.operationsPerSecond(),
          measured.seconds(),
          leadInSeconds,
          measured.p50Micros() / 1e3,
          measured.p99Micros() / 1e3,
          measured.failures());
    };
  }

  private TurnClient client(Kind kind) throws IOException, InterruptedException {
    Deployment deployment = testbed.get(kind);
    if (deployment.client == null) {
      deployment.client =
          switch (kind) {
            case RHEAKV -> ownProcess(deployment, plan(RHEAKV_DRIVERS, deployment));
            case ETCD -> TurnClient.inThisJvm(plan(EtcdDrivers.class.getName(), deployment));
            default -> TurnClient.inThisJvm(plan(FlotillaDrivers.class.getName(), deployment));
          };
    }
    return deployment.client;
  }

  private TurnClient ownProcess(Deployment deployment, Trial.Plan plan) throws IOException {
    BenchEnvironment environment = testbed.environment;
    List<String> command =
        environment.clientJvm(PlainServers.Java.RHEAKV.clientClassPath(environment));
    command.addAll(
        List.of(TurnClient.class.getName(), JsonMapper.shared().writeValueAsString(plan)));
    return TurnClient.in(deployment.processes.startToRead("client", command));
  }

  private Trial.Plan plan(String drivers, Deployment deployment) {
    return new Trial.Plan(
        drivers,
        deployment.servers.cluster(),
        deployment.servers.addresses(),
        deployment.pids(),
        List.of(),
        new Trial.Settings(
            scale.rounds(),
            scale.count(Scale.KEYS),
            Scale.VALUE_BYTES,
            0,
            0,
            0,
            0,
            BenchEnvironment.SERVER_HEAP));
  }
}
