package dev.flotilla.bench.beyond;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/**
 * Takes a backup, replaces a node and adds a group under a steady load, and checks that no request
 * fails and that disk usage levels off. This is part of the larger-than-memory ("beyond")
 * benchmark. Each phase runs once, so its result is recorded as repetition 1.
 */
final class MaintenanceRun {
  private static final int DISK_SAMPLES = 60;

  /** The run's length is divided by this number to give the time before maintenance begins. */
  private static final int LEAD_IN_DIVISOR = 15;

  private static final double MIB = 1 << 20;

  private interface Activity {
    void run() throws IOException, InterruptedException;
  }

  /** The cluster under test, in which a cgroup caps each process's memory. */
  private final CappedCluster cluster;

  private final SteadyLoad load;
  private final TrialRunner runner;
  private final RunLog log;
  private final Duration length;
  private final List<Long> diskBytes = new ArrayList<>();
  private long nextSampleNanos;

  /** Creates a run. The load must already be running. */
  MaintenanceRun(
      CappedCluster cluster, SteadyLoad load, TrialRunner runner, RunLog log, Duration length) {
    this.cluster = cluster;
    this.load = load;
    this.runner = runner;
    this.log = log;
    this.length = length;
  }

  /** Runs all phases, stops the load, and returns the conditions that were violated. */
  List<String> run(Path backups) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    nextSampleNanos = startNanos;
    Duration leadIn = length.dividedBy(LEAD_IN_DIVISOR);
    phase("before", () -> Thread.sleep(leadIn));
    phase("a backup", () -> cluster.command("backup", "create", backups.toString()));
    phase("a node is replaced", cluster::replaceNode);
    phase("a group is added", () -> cluster.command("groups", "add", "g4"));
    // Evaluate disk usage only after the maintenance, whose peaks would hide steady growth.
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    Duration remaining = Collections.max(List.of(length.minus(elapsed), elapsed.dividedBy(3)));
    diskBytes.clear();
    phase("after", () -> Thread.sleep(remaining));
    load.close();
    cluster.command("verify");
    List<String> violations = new ArrayList<>();
    if (load.failures() > 0) {
      violations.add(load.failures() + " requests have failed");
    }
    if (!new DiskTrend(diskBytes).levelsOff()) {
      violations.add("the disk's use has not levelled off");
    }
    return violations;
  }

  private void phase(String name, Activity activity) throws IOException, InterruptedException {
    Map<Long, ProcessUsage> before =
        cluster.pids().stream().collect(Collectors.toMap(pid -> pid, pid -> ProcessUsage.of(pid)));
    long peakDiskBytes = runMonitored(activity);
    List<ProcessUsage> used =
        cluster.pids().stream()
            .map(pid -> ProcessUsage.of(pid).since(before.getOrDefault(pid, ProcessUsage.NONE)))
            .toList();
    ProcessUsage balancer = used.getFirst();
    ProcessUsage nodes = used.stream().skip(1).reduce(ProcessUsage.NONE, ProcessUsage::plus);
    // The load's throughput and latency during this phase.
    Reading reading = load.intervalReading();
    runner.add(
        Experiment.BEYOND_MAINTENANCE,
        1,
        Subject.FLOTILLA,
        name,
        reading
            .withDetail("a node's disk, MiB", peakDiskBytes / MIB)
            .withDetail("a node's memory, MiB", nodes.peakBytes() / MIB)
            .withDetail("all nodes' cores", nodes.cpuNanos() / 1e9 / reading.seconds())
            .withDetail("all nodes' writes, MiB/s", nodes.writtenBytes() / MIB / reading.seconds())
            .withDetail("balancer's memory, MiB", balancer.peakBytes() / MIB)
            .withDetail("balancer's cores", balancer.cpuNanos() / 1e9 / reading.seconds()));
  }

  /**
   * Runs the activity while monitoring the processes, and returns the peak disk usage of any node.
   */
  private long runMonitored(Activity activity) throws IOException, InterruptedException {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          activity.run();
          return true;
        });
    Thread thread = Thread.ofPlatform().daemon().start(task);
    try {
      long peak = 0;
      do {
        cluster.checkAlive();
        peak = Math.max(peak, sampleDisk());
      } while (!thread.join(Duration.ofSeconds(2)));
      task.get();
      return peak;
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    } finally {
      thread.interrupt();
    }
  }

  private long sampleDisk() throws IOException {
    long bytes = cluster.diskBytes();
    if (System.nanoTime() - nextSampleNanos >= 0) {
      nextSampleNanos += length.toNanos() / DISK_SAMPLES;
      diskBytes.add(bytes);
      log.print("the largest node has %,.0f MiB on disk", bytes / MIB);
    }
    return bytes;
  }
}
