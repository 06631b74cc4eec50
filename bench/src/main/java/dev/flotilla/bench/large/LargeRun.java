package dev.flotilla.bench.large;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.bulk.BulkLoader;
import dev.flotilla.bench.bulk.BulkReader;
import dev.flotilla.bench.report.LargeResult;
import dev.flotilla.bench.report.LargeResult.Phase;
import dev.flotilla.bench.report.LargeResult.Step;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Runs the phases of the large-group benchmark (load, restart, read, count, and copy to a new
 * member), first with a tenth of the keys and then with all of them.
 */
final class LargeRun {
  private static final int SAMPLE_PERCENT = 1;
  private static final int MIN_SAMPLE = 100;
  private static final int PROGRESS_KEYS = 1_000_000;
  private static final Duration QUIET_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  private final MeteredCluster cluster;
  private final LargeResult.Setup setup;
  private final BulkKeys keys;
  private final RunLog log;
  private final SplittableRandom random = new SplittableRandom(1);
  private final List<Step> steps = new ArrayList<>();

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  LargeRun(MeteredCluster cluster, LargeResult.Setup setup, RunLog log) {
    this.cluster = cluster;
    this.setup = setup;
    this.keys = new BulkKeys(setup.valueBytes());
    this.log = log;
  }

  /** Returns the measurements of the completed phases. */
  List<Step> steps() {
    return List.copyOf(steps);
  }

  void run() throws IOException, InterruptedException {
    int tenth = setup.keys() / 10;
    int newNode = setup.replicas() + 1;
    cluster.start();
    runPhases(0, tenth, newNode);
    cluster.command("members", "remove", "g1", MeteredCluster.name(newNode));
    cluster.kill(newNode);
    runPhases(tenth, setup.keys(), newNode + 1);
  }

  private void runPhases(int loaded, int size, int newNode)
      throws IOException, InterruptedException {
    measure(Phase.LOAD, size, () -> load(loaded, size));
    measure(
        Phase.RESTART,
        size,
        () -> {
          cluster.killAll();
          cluster.start();
        });
    try (FlotillaClient client = FlotillaClient.connect(cluster.grpc(1))) {
      BulkReader reader = new BulkReader(client.withTimeout(READ_TIMEOUT), keys);
      int sample = Math.max(MIN_SAMPLE, size / 100 * SAMPLE_PERCENT);
      measure(Phase.READ, size, () -> reader.checkSample(size, sample, random));
      measure(Phase.COUNT, size, () -> reader.checkCount(size));
    }
    measure(Phase.COPY, size, () -> copyToNewMember(newNode));
  }

  private void load(int first, int end) throws IOException, InterruptedException {
    BulkLoader loader = BulkLoader.overHttp(cluster.balancer(), keys);
    for (int from = first; from < end; from += PROGRESS_KEYS) {
      int to = Math.min(end, from + PROGRESS_KEYS);
      long startNanos = System.nanoTime();
      long retries = loader.load(from, to);
      cluster.checkAlive();
      log.print(
          "  %,d keys, %,.0f a second, %d batches repeated, peak of a node %d MiB",
          to,
          (to - from) * 1e9 / (System.nanoTime() - startNanos),
          retries,
          cluster.usageOfNodes().peakBytes() >> 20);
    }
  }

  private void copyToNewMember(int node) throws IOException, InterruptedException {
    String name = MeteredCluster.name(node);
    cluster.startNew(node);
    cluster.command(
        "members", "add", "g1", name, "--address=" + cluster.grpc(node), "--timeout=1h");
    // Wait until all replicas have applied the same entries, and check that their data is equal.
    cluster.awaitSameState();
  }

  /**
   * Runs and measures a phase. Compactions that continue afterwards count towards the phase's
   * resource usage, but not towards its duration.
   */
  private void measure(Phase phase, int size, Work work) throws IOException, InterruptedException {
    ProcessUsage before = usage();
    long startNanos = System.nanoTime();
    work.run();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    // A restart replays the WAL, so it causes compactions just as loading does.
    if (phase == Phase.LOAD || phase == Phase.RESTART) {
      ProcessUsage.awaitQuiet(this::usage, QUIET_TIMEOUT);
    }
    ProcessUsage used = usage().since(before);
    Step step =
        new Step(
            phase,
            size,
            Math.round(seconds * 10) / 10.0,
            Math.round(used.cpuNanos() / 1e8) / 10.0,
            used.writtenBytes(),
            cluster.usageOfNodes().peakBytes(),
            cluster.usageOfBalancer().peakBytes());
    cluster.checkAlive();
    steps.add(step);
    log.print(
        "%-7s %,d keys: %.1f s, processor %.1f s, written %,d MiB, peak of a node %d MiB, of the balancer %d MiB",
        phase.label(),
        size,
        step.seconds(),
        step.cpuSeconds(),
        step.writtenBytes() >> 20,
        step.nodePeakBytes() >> 20,
        step.balancerPeakBytes() >> 20);
  }

  private ProcessUsage usage() {
    return cluster.usageOfNodes().plus(cluster.usageOfBalancer());
  }
}
