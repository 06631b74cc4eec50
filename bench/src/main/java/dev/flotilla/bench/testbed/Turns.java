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
 * Measures the entrants of one build one after the other, round by round, and stores the samples.
 * The systems that wait are paused during a turn, and only then.
 */
public final class Turns {
  /** Background work of one turn should not fall into the next. Longer turns leave more of it. */
  private static final int QUIET_MILLIS_PER_SECOND = 250;

  private static final Duration DISTURBANCE_LIMIT = Duration.ofSeconds(45);

  /** Connections and clients need a moment of load after a pause, which a short turn would show. */
  private static final int SHORT_TURN_SECONDS = 10;

  /**
   * @param variant tells several entrants of one subject apart; may be empty
   * @param pids the servers whose usage counts for the subject
   */
  public record Entrant(
      Subject subject, String variant, List<Long> pids, Reading.Generator generator) {
    public Entrant(Subject subject, Deployment deployment, Reading.Generator generator) {
      this(subject, "", deployment.pids(), generator);
    }

    /** One of several ways to use a cluster of Flotilla. */
    public Entrant(String variant, Deployment flotilla, Reading.Generator generator) {
      this(Subject.FLOTILLA, variant, flotilla.pids(), generator);
    }
  }

  /** What is done in one round. The first has the number 1. */
  public interface Round {
    void run(int round) throws IOException, InterruptedException;
  }

  /** What is done with one subject in one round. */
  public interface Turn<T> {
    void take(int round, T subject) throws IOException, InterruptedException;
  }

  /** What is done while the other systems are paused. */
  public interface Step<T> {
    T run() throws IOException, InterruptedException;
  }

  /** Returns when the other build has had its turn. */
  interface Handover {
    void pass() throws InterruptedException;
  }

  private final Builds.Build build;
  private final Scale scale;
  private final Supplier<List<Deployment>> allSystems;
  private final Handover handover;
  private final RunLog log;

  Turns(Builds.Build build, Scale scale, Supplier<List<Deployment>> allSystems, Handover handover) {
    this.build = build;
    this.scale = scale;
    this.allSystems = allSystems;
    this.handover = handover;
    this.log = build.testbed.log;
  }

  /** Runs a load without measuring it, unless these servers have had it before. */
  public void warmUp(Deployment deployment, String what, int seconds, Reading.Generator generator)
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
  public List<Sample> measure(Experiment experiment, int seconds, List<Entrant> entrants)
      throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    rotate(entrants, (round, entrant) -> samples.add(take(experiment, round, seconds, entrant)));
    store(experiment, samples);
    return samples;
  }

  /**
   * Measures and stores all rounds without pausing any system. A sample counts the servers' usage
   * during its run, and the flushes and compactions since their previous run. The JIT compilers'
   * CPU time is excluded.
   */
  public void interleave(Experiment experiment, List<Entrant> entrants)
      throws IOException, InterruptedException {
    ProcessUsage.awaitQuiet(
        () ->
            entrants.stream()
                .map(entrant -> ProcessUsage.of(entrant.pids()))
                .reduce(ProcessUsage.NONE, ProcessUsage::plus),
        DISTURBANCE_LIMIT);
    Map<Entrant, Long> storageNanosAfterRun = new HashMap<>();
    rotate(
        entrants,
        (round, entrant) -> {
          long storageNanos = storageNanos(entrant);
          long deferredNanos =
              storageNanos - storageNanosAfterRun.getOrDefault(entrant, storageNanos);
          ProcessUsage before = usageWithoutJit(entrant);
          Reading reading = entrant.generator().run(1);
          if (reading.perSecond() <= 0) {
            throw new IOException(
                "no request to " + RunLog.label(entrant.subject()) + " has succeeded");
          }
          ProcessUsage after = usageWithoutJit(entrant).plus(new ProcessUsage(deferredNanos, 0, 0));
          storageNanosAfterRun.put(entrant, storageNanos(entrant));
          add(
              List.of(
                  sample(
                      experiment,
                      round,
                      entrant.subject(),
                      entrant.variant(),
                      reading,
                      after.since(before),
                      0)));
        });
  }

  private static long storageNanos(Entrant entrant) {
    return ThreadCpu.nanos(Path.of("/proc"), entrant.pids(), "rocksdb:", "state-");
  }

  private static ProcessUsage usageWithoutJit(Entrant entrant) {
    long jitNanos = ThreadCpu.nanos(Path.of("/proc"), entrant.pids(), "C1 Compiler", "C2 Compiler");
    return ProcessUsage.of(entrant.pids()).since(new ProcessUsage(jitNanos, 0, 0));
  }

  /** Gives each subject a turn in each round of the run. */
  public <T> void rotate(List<T> subjects, Turn<T> turn) throws IOException, InterruptedException {
    repeat(
        scale.rounds(),
        round -> {
          for (T subject : inOrder(round, subjects)) {
            turn.take(round, subject);
          }
        });
  }

  /** The other build has its rounds between these, and waits with whatever follows the last. */
  public void repeat(int rounds, Round work) throws IOException, InterruptedException {
    for (int round = 1; round <= rounds; round++) {
      handover.pass();
      work.run(round);
    }
    handover.pass();
  }

  /** The order rotates, so that nobody is always first. */
  static <T> List<T> inOrder(int round, List<T> entrants) {
    List<T> order = new ArrayList<>(entrants);
    Collections.rotate(order, 1 - round);
    return order;
  }

  /** One turn. If waiting servers have disturbed it, it is taken again when they are quiet. */
  public Sample take(Experiment experiment, int round, int seconds, Entrant entrant)
      throws IOException, InterruptedException {
    Sample sample = takeOnce(experiment, round, seconds, entrant);
    return sample.wasDisturbed() ? takeWhenQuiet(experiment, round, seconds, entrant) : sample;
  }

  /** Measures and stores work that can be done only once, in turn with the other build. */
  public void single(Experiment experiment, Entrant entrant)
      throws IOException, InterruptedException {
    handover.pass();
    add(List.of(takeWhenQuiet(experiment, 1, 0, entrant)));
  }

  private Sample takeWhenQuiet(Experiment experiment, int round, int seconds, Entrant entrant)
      throws IOException, InterruptedException {
    ProcessUsage.awaitQuiet(() -> ProcessUsage.of(waiting(entrant)), DISTURBANCE_LIMIT);
    return takeOnce(experiment, round, seconds, entrant);
  }

  private List<Long> waiting(Entrant entrant) {
    return allSystems.get().stream()
        .flatMap(system -> system.pids().stream())
        .filter(pid -> !entrant.pids().contains(pid))
        .toList();
  }

  /**
   * Pauses the systems of all builds during the step, except for those that work in it.
   *
   * @param pids of the servers that work; if there are none, all systems of this build do
   */
  public <T> T alone(List<Long> pids, Step<T> step) throws IOException, InterruptedException {
    List<Deployment> waiting = new ArrayList<>(allSystems.get());
    waiting.removeAll(working(pids));
    waiting.removeIf(Deployment::isPaused);
    T result = whilePaused(waiting, step);
    for (Deployment system : waiting) {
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
      systems.getFirst().proceed();
    }
  }

  private List<Deployment> working(List<Long> pids) {
    return build.testbed.systems().stream()
        .filter(system -> pids.isEmpty() || !Collections.disjoint(system.pids(), pids))
        .toList();
  }

  private Sample takeOnce(Experiment experiment, int round, int seconds, Entrant entrant)
      throws IOException, InterruptedException {
    return alone(
        entrant.pids(),
        () -> {
          boolean unsettled = false;
          for (Deployment system : working(entrant.pids())) {
            unsettled |= system.takeUnsettled();
          }
          if (unsettled && seconds > 0 && seconds <= SHORT_TURN_SECONDS) {
            entrant.generator().run(1);
          }
          return measureOnce(experiment, round, seconds, entrant);
        });
  }

  /** The background work that follows the turn counts towards its usage. */
  private Sample measureOnce(Experiment experiment, int round, int seconds, Entrant entrant)
      throws IOException, InterruptedException {
    List<Long> waiting = waiting(entrant);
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
    return sample(
        experiment, round, entrant.subject(), entrant.variant(), reading, used, idleCores);
  }

  /** Stores what a benchmark has measured by itself, without the servers' usage. */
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
      double idleCores) {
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
            rounded(Math.max(0, idleCores)),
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
        100 * sample.idleCores(),
        variant.isEmpty() ? "" : "  " + variant,
        sample.failures() == 0 ? "" : "  " + sample.failures() + " FAILED");
    return sample;
  }

  /** Replaces all rounds of an experiment. */
  public void store(Experiment experiment, List<Sample> samples) throws IOException {
    build.change(results -> results.with(experiment, samples));
  }

  /** Stores more turns. */
  public void add(List<Sample> samples) throws IOException {
    build.change(results -> results.plus(samples));
  }

  private static double rounded(double value) {
    return Math.round(value * 1e3) / 1e3;
  }
}
