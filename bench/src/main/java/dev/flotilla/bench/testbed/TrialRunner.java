package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ProcessUsage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Runs the trials of one Flotilla build and stores their results. An experiment compares several
 * candidates, each a system with a load. A trial is one measured run of one candidate, and a round
 * gives each candidate one trial. A trial's result is a sample, which combines the load generator's
 * {@link Reading} with the servers' resource usage.
 *
 * <p>A {@link Deployment} is a running system. All other systems on the machine are paused during a
 * trial, and only then. If several builds are compared, their rounds are interleaved.
 */
public final class TrialRunner {
  /**
   * The maximum wait for background work to finish after a trial, per second of the trial, so that
   * the work does not affect the next trial.
   */
  private static final int QUIET_MILLIS_PER_SECOND = 250;

  private static final Duration QUIET_TIMEOUT = Duration.ofSeconds(45);

  /**
   * The longest trial that gets a brief unmeasured load first if its system was paused. Connections
   * and clients need time to recover, which would skew a short trial.
   */
  private static final int SHORT_TRIAL_SECONDS = 10;

  /**
   * A system and the load with which it is measured.
   *
   * @param subject the system or usage pattern under which the results are reported
   * @param variant a label that distinguishes candidates with the same subject; may be empty
   * @param pids the server processes whose resource usage is attributed to the candidate
   * @param generator runs the load for a given number of seconds, and returns the measurements
   */
  public record Candidate(
      Subject subject, String variant, List<Long> pids, Reading.Generator generator) {
    public Candidate(Subject subject, Deployment deployment, Reading.Generator generator) {
      this(subject, "", deployment.pids(), generator);
    }

    /** Creates a candidate for one of several ways to use a Flotilla cluster. */
    public Candidate(String variant, Deployment flotilla, Reading.Generator generator) {
      this(Subject.FLOTILLA, variant, flotilla.pids(), generator);
    }
  }

  /** The body of a round. Rounds are numbered from 1. */
  public interface Round {
    void run(int round) throws IOException, InterruptedException;
  }

  /** The body of one subject's trial in a round. */
  public interface TrialBody<T> {
    void run(int round, T subject) throws IOException, InterruptedException;
  }

  /** An action that runs while the other systems are paused. */
  public interface Step<T> {
    T run() throws IOException, InterruptedException;
  }

  /** Yields to the other builds, and blocks until this build may continue. */
  interface Handover {
    void yieldToOtherBuilds() throws InterruptedException;
  }

  private final Builds.Build build;

  /** The number of rounds, and whether this is a quick run (a smoke test with short trials). */
  private final Scale scale;

  private final Supplier<List<Deployment>> allSystems;
  private final Handover handover;
  private final RunLog log;

  TrialRunner(
      Builds.Build build, Scale scale, Supplier<List<Deployment>> allSystems, Handover handover) {
    this.build = build;
    this.scale = scale;
    this.allSystems = allSystems;
    this.handover = handover;
    this.log = build.testbed.log;
  }

  /** Runs an unmeasured load, unless the deployment has already had the warm-up with this name. */
  public void warmUp(Deployment deployment, String name, int seconds, Reading.Generator generator)
      throws IOException, InterruptedException {
    if (!deployment.completedWarmUps.contains(name)) {
      WarmUp.Result result =
          WarmUp.of(Path.of("/proc"), deployment.pids())
              .run(scale.shortenIfQuick(seconds), generator);
      log.print(
          "warmed up by %s for %.0f s, %,.0f a second, compilers at %.0f %% of a core",
          name, result.seconds(), result.perSecond(), 100 * result.compilerCores());
      deployment.completedWarmUps.add(name);
    }
  }

  /** Runs all rounds of an experiment, and stores and returns the samples. */
  public List<Sample> measure(Experiment experiment, int seconds, List<Candidate> candidates)
      throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    runRoundRobin(
        candidates,
        (round, candidate) -> samples.add(runTrial(experiment, round, seconds, candidate)));
    store(experiment, samples);
    return samples;
  }

  /**
   * Measures and stores all rounds without pausing any system. A sample counts the servers' usage
   * during its run, and the flushes and compactions since their previous run. The JIT compilers'
   * CPU time is excluded.
   */
  public void interleave(Experiment experiment, List<Candidate> candidates)
      throws IOException, InterruptedException {
    ProcessUsage.awaitQuiet(
        () ->
            candidates.stream()
                .map(candidate -> ProcessUsage.of(candidate.pids()))
                .reduce(ProcessUsage.NONE, ProcessUsage::plus),
        QUIET_TIMEOUT);
    Map<Candidate, Long> storageNanosAfterRun = new HashMap<>();
    runRoundRobin(
        candidates,
        (round, candidate) -> {
          long storageNanos = storageCpuNanos(candidate);
          long deferredNanos =
              storageNanos - storageNanosAfterRun.getOrDefault(candidate, storageNanos);
          ProcessUsage before = usageWithoutJit(candidate);
          Reading reading = candidate.generator().run(1);
          if (reading.perSecond() <= 0) {
            throw new IOException(
                "no request to " + RunLog.label(candidate.subject()) + " has succeeded");
          }
          // Only the CPU time is adjusted, not the written bytes or the peak memory.
          ProcessUsage after =
              usageWithoutJit(candidate).plus(new ProcessUsage(deferredNanos, 0, 0));
          storageNanosAfterRun.put(candidate, storageCpuNanos(candidate));
          add(
              List.of(
                  sample(
                      experiment,
                      round,
                      candidate.subject(),
                      candidate.variant(),
                      reading,
                      after.since(before),
                      0)));
        });
  }

  /**
   * Returns the CPU time of the background storage threads of RocksDB and of Flotilla's state
   * machines.
   */
  private static long storageCpuNanos(Candidate candidate) {
    return ThreadCpu.nanos(Path.of("/proc"), candidate.pids(), "rocksdb:", "state-");
  }

  private static ProcessUsage usageWithoutJit(Candidate candidate) {
    long jitNanos =
        ThreadCpu.nanos(Path.of("/proc"), candidate.pids(), "C1 Compiler", "C2 Compiler");
    return ProcessUsage.of(candidate.pids()).since(new ProcessUsage(jitNanos, 0, 0));
  }

  /** Runs one trial per subject in each round, rotating the order between rounds. */
  public <T> void runRoundRobin(List<T> subjects, TrialBody<T> body)
      throws IOException, InterruptedException {
    runRounds(
        scale.rounds(),
        round -> {
          for (T subject : rotatedOrder(round, subjects)) {
            body.run(round, subject);
          }
        });
  }

  /**
   * Runs the given number of rounds, interleaved with those of the other builds. Returns only after
   * all builds have finished their last round.
   */
  public void runRounds(int rounds, Round work) throws IOException, InterruptedException {
    for (int round = 1; round <= rounds; round++) {
      handover.yieldToOtherBuilds();
      work.run(round);
    }
    handover.yieldToOtherBuilds();
  }

  /** Returns the order for a round, which rotates so that no candidate always runs first. */
  static <T> List<T> rotatedOrder(int round, List<T> candidates) {
    List<T> order = new ArrayList<>(candidates);
    Collections.rotate(order, 1 - round);
    return order;
  }

  /**
   * Runs one trial, without storing the sample. If the CPU usage of other systems disturbed the
   * trial, it is repeated once after they have become idle.
   */
  public Sample runTrial(Experiment experiment, int round, int seconds, Candidate candidate)
      throws IOException, InterruptedException {
    Sample sample = runTrialOnce(experiment, round, seconds, candidate);
    return sample.wasDisturbed()
        ? runTrialWhenQuiet(experiment, round, seconds, candidate)
        : sample;
  }

  private Sample runTrialWhenQuiet(
      Experiment experiment, int round, int seconds, Candidate candidate)
      throws IOException, InterruptedException {
    ProcessUsage.awaitQuiet(() -> ProcessUsage.of(otherPids(candidate)), QUIET_TIMEOUT);
    return runTrialOnce(experiment, round, seconds, candidate);
  }

  private List<Long> otherPids(Candidate candidate) {
    return allSystems.get().stream()
        .flatMap(system -> system.pids().stream())
        .filter(pid -> !candidate.pids().contains(pid))
        .toList();
  }

  /**
   * Runs the step while all other systems, of all builds, are paused.
   *
   * @param pids the processes of the systems that keep running, or an empty list for all systems of
   *     this build
   */
  public <T> T runIsolated(List<Long> pids, Step<T> step) throws IOException, InterruptedException {
    List<Deployment> others = new ArrayList<>(allSystems.get());
    others.removeAll(activeSystems(pids));
    others.removeIf(Deployment::isPaused);
    T result = whilePaused(others, step);
    for (Deployment system : others) {
      // Restore what the pause has changed, such as which nodes lead.
      system.recover();
    }
    return result;
  }

  private static <T> T whilePaused(List<Deployment> systems, Step<T> step)
      throws IOException, InterruptedException {
    if (systems.isEmpty()) {
      return step.run();
    }
    try {
      systems.getFirst().pause();
      return whilePaused(systems.subList(1, systems.size()), step);
    } finally {
      systems.getFirst().unpause();
    }
  }

  private List<Deployment> activeSystems(List<Long> pids) {
    return build.testbed.systems().stream()
        .filter(system -> pids.isEmpty() || !Collections.disjoint(system.pids(), pids))
        .toList();
  }

  private Sample runTrialOnce(Experiment experiment, int round, int seconds, Candidate candidate)
      throws IOException, InterruptedException {
    return runIsolated(
        candidate.pids(),
        () -> {
          boolean wasPaused = false;
          for (Deployment system : activeSystems(candidate.pids())) {
            wasPaused |= system.getAndClearRecentlyPaused();
          }
          if (wasPaused && seconds > 0 && seconds <= SHORT_TRIAL_SECONDS) {
            candidate.generator().run(1);
          }
          return measureOnce(experiment, round, seconds, candidate);
        });
  }

  /**
   * Measures one trial. Background work that follows the trial counts towards its resource usage.
   */
  private Sample measureOnce(Experiment experiment, int round, int seconds, Candidate candidate)
      throws IOException, InterruptedException {
    List<Long> others = otherPids(candidate);
    ProcessUsage othersBefore = ProcessUsage.of(others);
    ProcessUsage before = ProcessUsage.of(candidate.pids());
    long startNanos = System.nanoTime();
    Reading reading = candidate.generator().run(scale.shortenIfQuick(seconds));
    double otherSystemsCores =
        (double) ProcessUsage.of(others).since(othersBefore).cpuNanos()
            / (System.nanoTime() - startNanos);
    if (reading.perSecond() <= 0) {
      throw new IOException(
          "no request to " + RunLog.label(candidate.subject()) + " has succeeded");
    }
    ProcessUsage.awaitQuiet(
        () -> ProcessUsage.of(candidate.pids()),
        Duration.ofMillis((long) QUIET_MILLIS_PER_SECOND * scale.shortenIfQuick(seconds)));
    ProcessUsage used = ProcessUsage.of(candidate.pids()).since(before);
    return sample(
        experiment,
        round,
        candidate.subject(),
        candidate.variant(),
        reading,
        used,
        otherSystemsCores);
  }

  /** Stores a result that the caller has measured, without the servers' resource usage. */
  public void add(
      Experiment experiment, int round, Subject subject, String variant, Reading reading)
      throws IOException {
    add(List.of(sample(experiment, round, subject, variant, reading, ProcessUsage.NONE, 0)));
  }

  private Sample sample(
      Experiment experiment,
      int round,
      Subject subject,
      String variant,
      Reading reading,
      ProcessUsage used,
      double otherSystemsCores) {
    // The resource usage includes the lead-in (the unmeasured load at the start of a run), so its
    // operations count too.
    double operations =
        Math.max(1, reading.perSecond() * (reading.leadInSeconds() + reading.seconds()));
    Sample sample =
        new Sample(
            experiment,
            subject,
            round,
            rounded(reading.seconds()),
            rounded(reading.perSecond()),
            rounded(reading.p50Millis()),
            rounded(reading.p99Millis()),
            reading.failures(),
            rounded(used.cpuNanos() / 1e3 / operations),
            rounded(used.writtenBytes() / operations),
            rounded(Math.max(0, otherSystemsCores)),
            variant,
            reading.details());
    log.print(
        "%-15s %d  %-13s %,8.0f/s in %5.2f s  p99 %6.1f ms  %,5.0f µs  %,6.0f bytes  others %2.0f %%%s%s",
        RunLog.label(experiment),
        round,
        RunLog.label(subject),
        sample.perSecond(),
        sample.seconds(),
        sample.p99Millis(),
        sample.cpuMicros(),
        sample.writtenBytes(),
        // The same value as otherSystemsCores: those systems should have been idle.
        100 * sample.idleCores(),
        variant.isEmpty() ? "" : "  " + variant,
        sample.failures() == 0 ? "" : "  " + sample.failures() + " FAILED");
    return sample;
  }

  /** Replaces all stored samples of an experiment. */
  public void store(Experiment experiment, List<Sample> samples) throws IOException {
    build.updateResults(results -> results.withSamplesReplaced(experiment, samples));
  }

  /** Appends samples to the stored results. */
  public void add(List<Sample> samples) throws IOException {
    build.updateResults(results -> results.plus(samples));
  }

  private static double rounded(double value) {
    return Math.round(value * 1e3) / 1e3;
  }
}
