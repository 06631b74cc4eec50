package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.GrowthTrial;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.targets.Wrk;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The context that the parts of the scalability benchmark ({@code bench/run growth}) share for one
 * build: a warm single-group cluster, and helpers that run and store trials (measured runs). A
 * {@code Reading} is a trial's raw result. A {@code Sample} is its stored form, labelled with the
 * experiment, the subject (product) and the variant (setup). A {@link GrowthTrial} names one
 * combination of these labels.
 *
 * @param testbed starts and owns the systems' processes
 * @param runner runs the trials, one system at a time
 * @param timing the number of rounds, and the seconds of each trial and of the warm-up
 * @param keys the number of keys in the fully loaded cluster
 */
record GrowthRun(Testbed testbed, TrialRunner runner, Timing timing, int keys) {
  private static final String INITIAL_WARM_UP = "the first warm-up";
  private static final String COMPILER_CPU_COLUMN = "compilers, % of a core";

  /** Returns the size of the small key set that is used before the cluster is fully loaded. */
  int smallKeyCount() {
    return Math.min(keys, Scale.KEYS);
  }

  /** Returns a load generator that posts HTTP forms to the cluster's balancer. */
  Wrk formLoad(Deployment cluster) {
    return new Wrk(
        cluster.processes, cluster.address(), Wrk.FORM, smallKeyCount(), Scale.VALUE_BYTES);
  }

  Deployment warmCluster() throws IOException, InterruptedException {
    Deployment cluster = testbed.get(Kind.FLOTILLA);
    if (!cluster.completedWarmUps.contains(INITIAL_WARM_UP)) {
      warmUp(cluster);
    }
    return cluster;
  }

  /**
   * Warms up the shared cluster while all other systems are paused, and returns its throughput over
   * time.
   */
  WarmUpCurve warmUp(Deployment cluster) throws IOException, InterruptedException {
    WarmUpCurve curve =
        runner.runIsolated(
            cluster.pids(),
            () -> WarmUpCurve.measure(formLoad(cluster)::writes, timing.warmup, Double.MAX_VALUE));
    testbed.log.print("warmed up by form writes, a second: %s", curve.rates());
    cluster.completedWarmUps.add(INITIAL_WARM_UP);
    return curve;
  }

  /**
   * Returns the time needed to warm up an additional kind of load on servers that are already warm.
   */
  double shortWarmUpSeconds() {
    return timing.warmup / 12;
  }

  /** Waits for compactions from earlier trials to finish, for at most twice the trial length. */
  void awaitQuiet(Deployment system) throws InterruptedException {
    ProcessUsage.awaitQuiet(
        () -> ProcessUsage.of(system.pids()), Duration.ofSeconds(2L * timing.wholeSeconds()));
  }

  /** Runs and stores a trial of the configured length. */
  Sample runTrial(GrowthTrial kind, int round, Deployment system, Reading.Generator load)
      throws IOException, InterruptedException {
    return runTrial(
        kind.experiment, round, timing.wholeSeconds(), kind.subject, kind.title, system, load);
  }

  /** Runs and stores a trial that lasts until its work is complete. */
  void runToCompletion(GrowthTrial kind, int round, Deployment system, Reading.Generator work)
      throws IOException, InterruptedException {
    runTrial(kind.experiment, round, 0, kind.subject, kind.title, system, work);
  }

  /**
   * Runs and stores a trial. The JIT compilers' CPU usage is recorded too, to show how warm the
   * servers were.
   */
  Sample runTrial(
      Experiment experiment,
      int round,
      int seconds,
      Subject subject,
      String variant,
      Deployment system,
      Reading.Generator load)
      throws IOException, InterruptedException {
    Reading.Generator instrumented =
        length -> {
          long before = system.compilerNanos();
          long startNanos = System.nanoTime();
          Reading reading = load.run(length);
          double used = (double) Math.max(0, system.compilerNanos() - before);
          return reading.withDetail(
              COMPILER_CPU_COLUMN, 100 * used / (System.nanoTime() - startNanos));
        };
    Sample sample =
        runner.runTrial(
            experiment,
            round,
            seconds,
            new Candidate(subject, variant, system.pids(), instrumented));
    runner.add(List.of(sample));
    return sample;
  }

  /** Stores a result that the caller has measured. */
  void add(GrowthTrial kind, int round, Reading reading) throws IOException {
    runner.add(kind.experiment, round, kind.subject, kind.title, reading);
  }
}
