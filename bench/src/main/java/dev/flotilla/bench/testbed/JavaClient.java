package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.Trial;
import dev.flotilla.bench.client.Trial.Cell;
import dev.flotilla.bench.client.TurnClient;
import dev.flotilla.bench.load.Pace;
import dev.flotilla.bench.server.Starter;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

/** Load on one system from its drivers in Java, which check every answer and stay warm. */
public record JavaClient(TurnClient client) {
  /** In an open loop, so many operations may wait for a free client. */
  private static final int BACKLOG = 1_000_000;

  /**
   * Starts a client process, which ends with the system's servers.
   *
   * @param classPath of the system's drivers
   */
  public static JavaClient start(
      Testbed testbed, Deployment system, String classPath, Trial.Plan plan) throws IOException {
    List<String> command = testbed.environment.clientJvm(classPath);
    command.addAll(
        List.of(TurnClient.class.getName(), JsonMapper.shared().writeValueAsString(plan)));
    return new JavaClient(TurnClient.in(system.processes.startToRead("client", command)));
  }

  /** Starts a client process that only writes to Flotilla, and therefore loads no keys first. */
  public static JavaClient writer(Testbed testbed, Deployment flotilla, int valueBytes)
      throws IOException {
    Starter.Servers servers = flotilla.servers;
    return start(
        testbed,
        flotilla,
        testbed.environment.flotillaClassPath(),
        new Trial.Plan(
            FlotillaDrivers.class.getName(),
            servers.cluster(),
            servers.addresses(),
            Scale.KEYS,
            valueBytes,
            false));
  }

  /** A plan whose first turn writes all keys. */
  public static Trial.Plan plan(String drivers, Deployment system, int keys) {
    return new Trial.Plan(
        drivers,
        system.servers.cluster(),
        system.servers.addresses(),
        keys,
        Scale.VALUE_BYTES,
        true);
  }

  public static Pace openLoop(double perSecond) {
    return new Pace(perSecond, false, BACKLOG);
  }

  /** A closed loop. */
  public Reading run(Cell cell, double leadInSeconds, double seconds)
      throws IOException, InterruptedException {
    return run(cell, Pace.CLOSED, leadInSeconds, seconds);
  }

  public Reading run(Cell cell, Pace pace, double leadInSeconds, double seconds)
      throws IOException, InterruptedException {
    Trial.Measured measured = client.take(new TurnClient.Turn(cell, pace, leadInSeconds, seconds));
    return new Reading(
        measured.operationsPerSecond(),
        measured.seconds(),
        leadInSeconds,
        measured.p50Micros() / 1e3,
        measured.p99Micros() / 1e3,
        measured.failures(),
        Map.of(
            "p99.9, ms",
            measured.p999Micros() / 1e3,
            "slowest, ms",
            measured.maxMicros() / 1e3,
            "client's processor, µs",
            measured.clientCpuMicros()));
  }
}
