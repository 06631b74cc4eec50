package dev.flotilla.bench.targets;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.server.CompetitorServers;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;

/**
 * Provides one Java load generator per benchmarked system, which all of the benchmark's
 * measurements share. Each generator loads its drivers (the adapters to the system's client
 * library) by class name. A {@link Reading.Generator} runs a load for a given time, and returns its
 * throughput and latency.
 *
 * @param testbed starts and owns the systems' processes
 * @param scale the size of the run; a quick run is a smoke test with fewer keys
 */
record JavaClients(Testbed testbed, Scale scale) {
  private static final String RHEAKV_DRIVERS = "dev.flotilla.bench.compare.rheakv.RheaKvDrivers";

  // Each trial opens new connections, so it starts with an unmeasured lead-in. The lead-in is
  // longer if every client has a separate connection.
  private static final double LEAD_IN_SECONDS = 0.3;
  private static final double SEPARATE_LEAD_IN_SECONDS = 1.5;

  /**
   * Returns a closed-loop load with the default number of clients.
   *
   * @param kind the system to load
   * @param clientType the name of the client implementation, which ends in "separate" if each
   *     client has its own connection
   * @param mix the proportions of reads and writes
   */
  Reading.Generator load(Kind kind, String clientType, Mix mix)
      throws IOException, InterruptedException {
    return load(
        kind,
        new LocalLoadClient.LoadCase(clientType, mix, Scale.CLIENTS),
        0,
        clientType.endsWith("separate") ? SEPARATE_LEAD_IN_SECONDS : LEAD_IN_SECONDS);
  }

  /**
   * Returns a load that is open-loop if the rate is positive, and closed-loop otherwise. The first
   * run on a system preloads all keys.
   */
  Reading.Generator load(
      Kind kind, LocalLoadClient.LoadCase loadCase, double rate, double leadInSeconds)
      throws IOException, InterruptedException {
    LoadClient client = client(kind);
    return seconds ->
        client.runTrial(new LoadClient.TrialSpec(loadCase, rate, leadInSeconds, seconds));
  }

  private LoadClient client(Kind kind) throws IOException, InterruptedException {
    Deployment system = testbed.get(kind);
    int keys = scale.reduceIfQuick(Scale.KEYS);
    if (system.client == null) {
      system.client =
          switch (kind) {
            case RHEAKV ->
                testbed.startClient(
                    system,
                    CompetitorServers.Java.RHEAKV.clientClassPath(testbed.environment),
                    system.clientConfig(RHEAKV_DRIVERS, keys));
            case ETCD -> LocalLoadClient.of(system.clientConfig(EtcdDrivers.class.getName(), keys));
            default ->
                LocalLoadClient.of(system.clientConfig(FlotillaDrivers.class.getName(), keys));
          };
    }
    return system.client;
  }
}
