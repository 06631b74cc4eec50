package dev.flotilla.bench.targets;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.Trial;
import dev.flotilla.bench.client.TurnClient;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.server.PlainServers;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;

/**
 * Provides one Java load generator per benchmarked system, which all parts of the benchmark share.
 */
record JavaClients(Testbed testbed, Scale scale) {
  private static final String RHEAKV_DRIVERS = "dev.flotilla.bench.compare.rheakv.RheaKvDrivers";

  // Each trial opens new connections, so it starts with an unmeasured lead-in. The lead-in is
  // longer if every client has a separate connection.
  private static final double LEAD_IN_SECONDS = 0.3;
  private static final double SEPARATE_LEAD_IN_SECONDS = 1.5;

  /** Returns a closed-loop load with the default number of clients. */
  Reading.Generator load(Kind kind, String clientType, Mix work)
      throws IOException, InterruptedException {
    return load(
        kind,
        new Trial.Cell(clientType, work, Scale.CLIENTS),
        0,
        clientType.endsWith("separate") ? SEPARATE_LEAD_IN_SECONDS : LEAD_IN_SECONDS);
  }

  /**
   * Returns a load that is open-loop if the rate is positive, and closed-loop otherwise. The first
   * run on a system preloads all keys.
   */
  Reading.Generator load(Kind kind, Trial.Cell cell, double rate, double leadInSeconds)
      throws IOException, InterruptedException {
    TurnClient client = client(kind);
    return seconds -> client.take(new TurnClient.Turn(cell, rate, leadInSeconds, seconds));
  }

  private TurnClient client(Kind kind) throws IOException, InterruptedException {
    Deployment system = testbed.get(kind);
    int keys = scale.count(Scale.KEYS);
    if (system.client == null) {
      system.client =
          switch (kind) {
            case RHEAKV ->
                testbed.client(
                    system,
                    PlainServers.Java.RHEAKV.clientClassPath(testbed.environment),
                    system.plan(RHEAKV_DRIVERS, keys));
            case ETCD -> Trial.of(system.plan(EtcdDrivers.class.getName(), keys));
            default -> Trial.of(system.plan(FlotillaDrivers.class.getName(), keys));
          };
    }
    return system.client;
  }
}
