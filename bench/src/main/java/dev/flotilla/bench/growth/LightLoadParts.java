package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.GrowthTrial;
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
 * The parts (selectable sections) of a benchmark that compare the disk writes of Flotilla and etcd
 * under light load, and their CPU usage when idle. Flotilla's writes are HTTP form posts, and
 * etcd's use its JSON gateway. A trial is one measured run, and a {@link Reading} is its result, to
 * which a detail adds a further metric.
 *
 * @param run provides the servers, and schedules and records the trials
 */
record LightLoadParts(GrowthRun run) {
  /** How long the load runs before the measurement begins. */
  private static final double LEAD_IN_SECONDS = 0.3;

  private static final Duration SYNC_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The factor by which idle measurements are lengthened. Linux reports CPU time in 10 ms ticks,
   * and an idle server uses few of them.
   */
  private static final int IDLE_DURATION_FACTOR = 2;

  private record Competitor(GrowthTrial kind, Deployment servers, Reading.Generator load) {}

  void measureSmallWrites(double rate) throws IOException, InterruptedException {
    Deployment flotilla = run.warmCluster();
    Deployment etcd = etcd();
    List<Competitor> competitors =
        List.of(
            new Competitor(
                GrowthTrial.LIGHT,
                flotilla,
                writes(flotilla, FlotillaDrivers.class, FlotillaDrivers.HTTP_FORM, rate)),
            new Competitor(
                GrowthTrial.LIGHT_ETCD,
                etcd,
                writes(etcd, EtcdDrivers.class, EtcdDrivers.JSON, rate)));
    for (Competitor competitor : competitors) {
      competitor.load.run(Math.max(1, (int) run.shortWarmUpSeconds() / 2));
    }
    run.runner()
        .runRoundRobin(
            competitors,
            (round, competitor) ->
                run.runTrial(
                    competitor.kind,
                    round,
                    competitor.servers,
                    seconds -> runCountingDeviceWrites(competitor, seconds)));
  }

  private Reading.Generator writes(
      Deployment system, Class<?> drivers, String clientType, double rate) throws IOException {
    // The load only writes, so no keys are preloaded.
    LoadClient client =
        LocalLoadClient.of(
            new LocalLoadClient.Config(
                drivers.getName(),
                system.servers.cluster(),
                system.servers.addresses(),
                run.smallKeyCount(),
                Scale.VALUE_BYTES,
                /* loadsKeys= */ false));
    LocalLoadClient.LoadCase loadCase =
        new LocalLoadClient.LoadCase(clientType, Mix.SET, Scale.CLIENTS);
    return seconds ->
        client.runTrial(new LoadClient.TrialSpec(loadCase, rate, LEAD_IN_SECONDS, seconds));
  }

  private static Reading runCountingDeviceWrites(Competitor competitor, int seconds)
      throws IOException, InterruptedException {
    Optional<BlockDevice> device = BlockDevice.of(competitor.servers.processes.directory());
    if (device.isEmpty()) {
      return competitor.load.run(seconds);
    }
    long before = writtenAfterSync(competitor.servers, device.get());
    Reading reading = competitor.load.run(seconds);
    long written = writtenAfterSync(competitor.servers, device.get()) - before;
    double writes = reading.perSecond() * (reading.leadInSeconds() + reading.seconds());
    return reading.withDetail(GrowthTrial.DEVICE_BYTES, written / Math.max(1, writes));
  }

  /**
   * Returns the device's write counter after a sync, so that dirty pages are attributed to the
   * interval in which they were written.
   */
  private static long writtenAfterSync(Deployment system, BlockDevice device)
      throws IOException, InterruptedException {
    system.processes.run("sync", List.of("sync", "-f", "."), Map.of(), SYNC_TIMEOUT);
    return device.writtenBytes();
  }

  /**
   * Measures idle CPU usage. Other trials suspend the systems that are not being measured. Here
   * both keep running, because idle systems do not compete for cores, and the elections after a
   * suspension would count as idle usage.
   */
  void measureIdle() throws IOException, InterruptedException {
    Deployment flotilla = run.warmCluster();
    Deployment etcd = etcd();
    Duration length = Timing.duration(IDLE_DURATION_FACTOR * run.timing().seconds);
    Thread.sleep(length); // Let the previous load age out of the nodes' health statistics.
    run.runner()
        .runRounds(
            run.timing().rounds,
            round -> {
              ProcessUsage flotillaBefore = ProcessUsage.of(flotilla.pids());
              ProcessUsage etcdBefore = ProcessUsage.of(etcd.pids());
              long startNanos = System.nanoTime();
              Thread.sleep(length);
              Reading flotillaIdle = idleReading(flotilla, flotillaBefore, startNanos);
              Reading etcdIdle = idleReading(etcd, etcdBefore, startNanos);
              run.add(GrowthTrial.IDLE, round, flotillaIdle);
              run.add(GrowthTrial.IDLE_ETCD, round, etcdIdle);
            });
  }

  private static Reading idleReading(Deployment system, ProcessUsage before, long startNanos)
      throws IOException {
    ProcessUsage used = ProcessUsage.of(system.pids()).since(before);
    double nanos = (double) (System.nanoTime() - startNanos);
    if (!system.allProcessesAlive()) {
      throw new IOException("a server has ended");
    }
    // There are no requests: the rate of 1 is a placeholder, and the latencies and failures are 0.
    return new Reading(1, nanos / 1e9, 0, 0, 0, 0)
        .withDetail(GrowthTrial.CPU_PERCENT, 100 * used.cpuNanos() / nanos);
  }

  private Deployment etcd() throws IOException, InterruptedException {
    Deployment etcd = run.testbed().get(Kind.ETCD);
    // Wait until etcd has a leader.
    etcd.etcdLeader();
    return etcd;
  }
}
