package dev.flotilla.bench.targets;

import dev.flotilla.bench.compare.server.ProcessUsage;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.ResultFiles;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.Subject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Measures subjects one after the other, round by round, and stores each experiment at once. */
final class Turns {
  /** Background work of one turn should not fall into the next. Longer turns leave more of it. */
  private static final int QUIET_MILLIS_PER_SECOND = 250;

  private static final Duration DISTURBANCE_LIMIT = Duration.ofSeconds(45);

  /**
   * @param pids the servers whose usage counts for the subject
   */
  record Entrant(Subject subject, List<Long> pids, Reading.Generator generator) {
    Entrant(Subject subject, Deployment deployment, Reading.Generator generator) {
      this(subject, deployment.pids(), generator);
    }
  }

  private final Testbed testbed;
  private final Scale scale;
  private final ResultFiles files;
  private final RunLog log;
  private StoredRun results;

  Turns(Testbed testbed, Scale scale, ResultFiles files, StoredRun results, RunLog log) {
    this.testbed = testbed;
    this.scale = scale;
    this.files = files;
    this.results = results;
    this.log = log;
  }

  /** Runs a load without measuring it, unless these servers have had it before. */
  void warmUp(Deployment deployment, String what, int seconds, Reading.Generator generator)
      throws IOException, InterruptedException {
    if (!deployment.done.contains(what)) {
      WarmUp.Result result =
          WarmUp.of(Path.of("/proc"), deployment.pids()).run(scale.seconds(seconds), generator);
      log.print(
          "warmed up by %s for %.0f s, %,.0f a second, compilers at %.0f %% of a core",
          what, result.seconds(), result.perSecond(), 100 * result.compilerCores());
      deployment.done.add(what);
    }
  }

  /** Measures and stores all rounds. */
  List<Sample> measure(Experiment experiment, int seconds, List<Entrant> entrants)
      throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    for (int round = 1; round <= scale.rounds(); round++) {
      for (Entrant entrant : inOrder(round, entrants)) {
        samples.add(take(experiment, round, seconds, entrant));
      }
    }
    store(experiment, samples);
    return samples;
  }

  /** The order rotates, so that nobody is always first. */
  static <T> List<T> inOrder(int round, List<T> entrants) {
    List<T> order = new ArrayList<>(entrants);
    Collections.rotate(order, 1 - round);
    return order;
  }

  /** One turn. If waiting servers have disturbed it, it is taken again when they are quiet. */
  Sample take(Experiment experiment, int round, int seconds, Entrant entrant)
      throws IOException, InterruptedException {
    List<Long> waiting =
        testbed.pids().stream().filter(pid -> !entrant.pids().contains(pid)).toList();
    Sample sample = takeOnce(experiment, round, seconds, entrant, waiting);
    if (!sample.wasDisturbed()) {
      return sample;
    }
    ProcessUsage.awaitQuiet(() -> ProcessUsage.of(waiting), DISTURBANCE_LIMIT);
    return takeOnce(experiment, round, seconds, entrant, waiting);
  }

  /** The background work that follows the turn counts towards its usage. */
  private Sample takeOnce(
      Experiment experiment, int round, int seconds, Entrant entrant, List<Long> waiting)
      throws IOException, InterruptedException {
    ProcessUsage waitingBefore = ProcessUsage.of(waiting);
    ProcessUsage before = ProcessUsage.of(entrant.pids());
    long startNanos = System.nanoTime();
    Reading reading = entrant.generator().run(scale.seconds(seconds));
    double idleCores =
        (double) ProcessUsage.of(waiting).since(waitingBefore).cpuNanos()
            / (System.nanoTime() - startNanos);
    if (reading.perSecond() <= 0) {
      throw new IOException("no request to " + RunLog.label(entrant.subject()) + " has succeeded");
    }
    ProcessUsage.awaitQuiet(
        () -> ProcessUsage.of(entrant.pids()),
        Duration.ofMillis((long) QUIET_MILLIS_PER_SECOND * scale.seconds(seconds)));
    ProcessUsage used = ProcessUsage.of(entrant.pids()).since(before);
    double operations = reading.perSecond() * (reading.leadInSeconds() + reading.seconds());
    Sample sample =
        new Sample(
            experiment,
            entrant.subject(),
            round,
            rounded(reading.seconds()),
            rounded(reading.perSecond()),
            rounded(reading.p50Millis()),
            rounded(reading.p99Millis()),
            reading.failures(),
            rounded(used.cpuNanos() / 1e3 / operations),
            rounded(used.writtenBytes() / operations),
            rounded(Math.max(0, idleCores)));
    log.print(
        "%-15s %d  %-13s %,8.0f/s in %5.2f s  p99 %6.1f ms  %,5.0f µs  %,6.0f bytes  others %2.0f %%%s",
        RunLog.label(experiment),
        round,
        RunLog.label(entrant.subject()),
        sample.perSecond(),
        sample.seconds(),
        sample.p99Millis(),
        sample.cpuMicros(),
        sample.writtenBytes(),
        100 * sample.idleCores(),
        sample.failures() == 0 ? "" : "  " + sample.failures() + " FAILED");
    return sample;
  }

  void store(Experiment experiment, List<Sample> samples) throws IOException {
    results = results.with(experiment, samples);
    files.store(results);
    files.render();
  }

  private static double rounded(double value) {
    return Math.round(value * 1e3) / 1e3;
  }
}
