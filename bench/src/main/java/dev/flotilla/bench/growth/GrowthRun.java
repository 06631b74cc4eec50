package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.GrowthTurn;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.targets.Wrk;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.Turns;
import dev.flotilla.bench.testbed.Turns.Entrant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * What the parts of one build share: the warm cluster of one group, and how a turn is taken.
 *
 * @param keys of a cluster that is filled
 */
record GrowthRun(Testbed testbed, Turns turns, Timing timing, int keys) {
  private static final String WARM = "the first warm-up";
  private static final String COMPILERS = "compilers, % of a core";

  /** Those that the cluster has before it is filled. */
  int cachedKeys() {
    return Math.min(keys, Scale.KEYS);
  }

  Wrk forms(Deployment cluster) {
    return new Wrk(cluster.processes, cluster.address(), Wrk.FORM, cachedKeys(), Scale.VALUE_BYTES);
  }

  Deployment warmCluster() throws IOException, InterruptedException {
    Deployment cluster = testbed.get(Kind.FLOTILLA);
    if (!cluster.done.contains(WARM)) {
      warmUp(cluster);
    }
    return cluster;
  }

  /** Returns how the shared cluster has gained speed. */
  SpeedCurve warmUp(Deployment cluster) throws IOException, InterruptedException {
    SpeedCurve curve =
        turns.alone(
            cluster.pids(),
            () -> SpeedCurve.measure(forms(cluster)::writes, timing.warmup, Double.MAX_VALUE));
    testbed.log.print("warmed up by form writes, a second: %s", curve.rates());
    cluster.done.add(WARM);
    return curve;
  }

  /** The warm-up of one more kind of load, on servers that are warm. */
  double shortWarmUp() {
    return timing.warmup / 12;
  }

  /** Waits for the compactions of earlier turns, but no longer than two turns. */
  void awaitQuiet(Deployment system) throws InterruptedException {
    ProcessUsage.awaitQuiet(
        () -> ProcessUsage.of(system.pids()), Duration.ofSeconds(2L * timing.wholeSeconds()));
  }

  /** Takes and stores a turn of the usual length. */
  Sample take(GrowthTurn kind, int round, Deployment system, Reading.Generator load)
      throws IOException, InterruptedException {
    return take(
        kind.experiment, round, timing.wholeSeconds(), kind.subject, kind.title, system, load);
  }

  /** Takes and stores a turn that lasts as long as its work. */
  void takeWork(GrowthTurn kind, int round, Deployment system, Reading.Generator work)
      throws IOException, InterruptedException {
    take(kind.experiment, round, 0, kind.subject, kind.title, system, work);
  }

  /** The turn also tells how warm the servers were. */
  Sample take(
      Experiment experiment,
      int round,
      int seconds,
      Subject subject,
      String variant,
      Deployment system,
      Reading.Generator load)
      throws IOException, InterruptedException {
    Reading.Generator watched =
        length -> {
          long before = system.compilerNanos();
          long startNanos = System.nanoTime();
          Reading reading = load.run(length);
          double used = (double) Math.max(0, system.compilerNanos() - before);
          return reading.with(COMPILERS, 100 * used / (System.nanoTime() - startNanos));
        };
    Sample sample =
        turns.take(
            experiment, round, seconds, new Entrant(subject, variant, system.pids(), watched));
    turns.add(List.of(sample));
    return sample;
  }

  /** Stores what was measured outside a turn. */
  void add(GrowthTurn kind, int round, Reading reading) throws IOException {
    turns.add(kind.experiment, round, kind.subject, kind.title, reading);
  }
}
