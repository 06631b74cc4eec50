package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.Trial;
import dev.flotilla.bench.client.TurnClient;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.GrowthTurn;
import dev.flotilla.bench.server.BlockDevice;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The benchmark parts that compare the disk writes of Flotilla and etcd under light load, and their
 * CPU usage when idle.
 */
record LightParts(GrowthRun run) {
  private static final double LEAD_IN_SECONDS = 0.3;
  private static final Duration SYNC_LIMIT = Duration.ofMinutes(2);

  /**
   * The factor by which idle measurements are lengthened. Linux reports CPU time in 10 ms ticks,
   * and an idle server uses few of them.
   */
  private static final int IDLE_TIMES = 2;

  private record Rival(GrowthTurn kind, Deployment servers, Reading.Generator load) {}

  void smallWrites(double rate) throws IOException, InterruptedException {
    Deployment flotilla = run.warmCluster();
    Deployment etcd = etcd();
    List<Rival> rivals =
        List.of(
            new Rival(
                GrowthTurn.LIGHT,
                flotilla,
                writes(flotilla, FlotillaDrivers.class, FlotillaDrivers.FORM, rate)),
            new Rival(
                GrowthTurn.LIGHT_ETCD,
                etcd,
                writes(etcd, EtcdDrivers.class, EtcdDrivers.JSON, rate)));
    for (Rival rival : rivals) {
      rival.load.run(Math.max(1, (int) run.shortWarmUp() / 2));
    }
    run.turns()
        .rotate(
            rivals,
            (round, rival) ->
                run.take(rival.kind, round, rival.servers, seconds -> counted(rival, seconds)));
  }

  private Reading.Generator writes(
      Deployment system, Class<?> drivers, String clientType, double rate) throws IOException {
    TurnClient client =
        Trial.of(
            new Trial.Plan(
                drivers.getName(),
                system.servers.cluster(),
                system.servers.addresses(),
                run.cachedKeys(),
                Scale.VALUE_BYTES,
                false));
    Trial.Cell cell = new Trial.Cell(clientType, Mix.SET, Scale.CLIENTS);
    return seconds -> client.take(new TurnClient.Turn(cell, rate, LEAD_IN_SECONDS, seconds));
  }

  private static Reading counted(Rival rival, int seconds)
      throws IOException, InterruptedException {
    Optional<BlockDevice> device = BlockDevice.of(rival.servers.processes.directory());
    if (device.isEmpty()) {
      return rival.load.run(seconds);
    }
    long before = writtenAfterSync(rival.servers, device.get());
    Reading reading = rival.load.run(seconds);
    long written = writtenAfterSync(rival.servers, device.get()) - before;
    double writes = reading.perSecond() * (reading.leadInSeconds() + reading.seconds());
    return reading.with(GrowthTurn.DEVICE_BYTES, written / Math.max(1, writes));
  }

  /**
   * Returns the device's write counter after a sync, so that dirty pages are attributed to the
   * interval in which they were written.
   */
  private static long writtenAfterSync(Deployment system, BlockDevice device)
      throws IOException, InterruptedException {
    system.processes.run("sync", List.of("sync", "-f", "."), Map.of(), SYNC_LIMIT);
    return device.writtenBytes();
  }

  /**
   * Measures idle CPU usage. Both systems are measured concurrently, because they do not compete
   * for cores, and pausing one would cause it extra work.
   */
  void idle() throws IOException, InterruptedException {
    Deployment flotilla = run.warmCluster();
    Deployment etcd = etcd();
    Duration length = Timing.duration(IDLE_TIMES * run.timing().seconds);
    Thread.sleep(length); // Let the previous load age out of the nodes' health statistics.
    run.turns()
        .repeat(
            run.timing().rounds,
            round -> {
              ProcessUsage ours = ProcessUsage.of(flotilla.pids());
              ProcessUsage theirs = ProcessUsage.of(etcd.pids());
              long startNanos = System.nanoTime();
              Thread.sleep(length);
              Reading rest = rest(flotilla, ours, startNanos);
              Reading etcdRest = rest(etcd, theirs, startNanos);
              run.add(GrowthTurn.IDLE, round, rest);
              run.add(GrowthTurn.IDLE_ETCD, round, etcdRest);
            });
  }

  private static Reading rest(Deployment system, ProcessUsage before, long startNanos)
      throws IOException {
    ProcessUsage used = ProcessUsage.of(system.pids()).since(before);
    double nanos = (double) (System.nanoTime() - startNanos);
    if (!system.isWhole()) {
      throw new IOException("a server has ended");
    }
    return new Reading(1, nanos / 1e9, 0, 0, 0, 0)
        .with(GrowthTurn.CORE, 100 * used.cpuNanos() / nanos);
  }

  private Deployment etcd() throws IOException, InterruptedException {
    Deployment etcd = run.testbed().get(Kind.ETCD);
    etcd.etcdLeader();
    return etcd;
  }
}
