package dev.flotilla.bench.redis;

import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Warms up and measures the workloads of the Redis benchmark. Each trial (one measured run of one
 * workload) is stored immediately. A workload that fails is dropped, and the others continue. A
 * workload's subject is the system that it runs on, its row is the line of the report that shows
 * its result, and an experiment is one table of that report.
 */
final class RedisLoadRunner {
  /** How long a trial's load runs before measuring begins. */
  private static final double LEAD_IN_SECONDS = 0.3;

  private static final double WARM_UP_SLICE_SECONDS = 3;

  /** The warm-up time for Valkey and Kvrocks, where only the client needs JIT compilation. */
  private static final double COMPETITOR_WARM_UP_SECONDS = 2;

  /** An action whose failure does not abort the benchmark. */
  interface Step {
    void run() throws IOException, InterruptedException;
  }

  private final TrialRunner runner;
  private final Timing timing;
  private final RunLog log;
  private final List<RedisLoad> loads = new ArrayList<>();
  private final List<String> failed = new ArrayList<>();

  RedisLoadRunner(TrialRunner runner, Timing timing, RunLog log) {
    this.runner = runner;
    this.timing = timing;
    this.log = log;
  }

  void add(RedisLoad load) {
    loads.add(load);
  }

  /** Runs the step, records any failure, and returns whether the step succeeded. */
  boolean attempt(String name, Step step) throws InterruptedException {
    try {
      step.run();
      return true;
    } catch (IOException | RuntimeException e) {
      log.print("error: %s has failed: %s", name, e);
      failed.add(name);
      return false;
    }
  }

  private void attempt(RedisLoad load, Step step) throws InterruptedException {
    if (loads.contains(load) && !attempt(name(load), step)) {
      loads.remove(load);
    }
  }

  private static String name(RedisLoad load) {
    return RunLog.label(load.row()) + " on " + RunLog.label(load.subject());
  }

  /**
   * Warms up by cycling through the workloads, because each new kind of load makes the JVMs
   * recompile shared code.
   */
  void warmUp() throws InterruptedException {
    long flotillaLoads = loads.stream().filter(load -> load.subject() == Subject.FLOTILLA).count();
    int passes =
        flotillaLoads == 0
            ? 0
            : (int) Math.ceil(timing.warmup / (flotillaLoads * WARM_UP_SLICE_SECONDS));
    for (int pass = 1; pass <= passes; pass++) {
      for (RedisLoad load : List.copyOf(loads)) {
        double slice = timing.warmup / (flotillaLoads * passes);
        if (load.subject() == Subject.FLOTILLA) {
          warmUp(load, slice);
        } else if (pass == passes) {
          warmUp(load, Math.min(slice, COMPETITOR_WARM_UP_SECONDS));
        }
      }
    }
  }

  private void warmUp(RedisLoad load, double seconds) throws InterruptedException {
    attempt(
        load,
        () -> {
          double rate = load.generator().run(0, seconds).perSecond();
          log.print("warmed up by %s, %,.0f a second", name(load), rate);
        });
  }

  /**
   * Runs all rounds, each of which has one trial of every workload.
   *
   * @param pids returns the process ids of a system's servers
   */
  void measure(Function<Subject, List<Long>> pids) throws IOException, InterruptedException {
    runRounds(List.copyOf(loads), pids);
  }

  /** Like {@link #measure}, but finishes one row before the next, after warming its caches. */
  void measureRowByRow(Function<Subject, List<Long>> pids, double cacheWarmUpSeconds)
      throws IOException, InterruptedException {
    for (RedisRow row : rows()) {
      runRounds(warmCaches(row, cacheWarmUpSeconds), pids);
    }
  }

  private List<RedisRow> rows() {
    return loads.stream().map(RedisLoad::row).distinct().toList();
  }

  /** Runs a row's workload on Flotilla, and returns the row's workloads for all systems. */
  private List<RedisLoad> warmCaches(RedisRow row, double seconds) throws InterruptedException {
    List<RedisLoad> ofRow = loads.stream().filter(load -> load.row() == row).toList();
    for (RedisLoad load : ofRow) {
      if (load.subject() == Subject.FLOTILLA) {
        warmUp(load, seconds);
      }
    }
    return ofRow;
  }

  private void runRounds(List<RedisLoad> chosen, Function<Subject, List<Long>> pids)
      throws IOException, InterruptedException {
    runner.runRoundRobin(
        chosen,
        (round, load) -> attempt(load, () -> runTrial(round, load, pids.apply(load.subject()))));
  }

  private void runTrial(int round, RedisLoad load, List<Long> pids)
      throws IOException, InterruptedException {
    TrialRunner.Candidate candidate = candidate(load, pids);
    runner.add(
        List.of(runner.runTrial(load.row().experiment, round, timing.wholeSeconds(), candidate)));
  }

  /**
   * Measures all rounds of one row, on all its subjects, before the next row, so that the caches
   * stay warm and the runs that are compared are only seconds apart.
   */
  void interleave(Function<Subject, List<Long>> pids, double cacheWarmUpSeconds)
      throws IOException, InterruptedException {
    for (RedisRow row : rows()) {
      List<TrialRunner.Candidate> candidates = new ArrayList<>();
      for (RedisLoad load : warmCaches(row, cacheWarmUpSeconds)) {
        candidates.add(candidate(load, pids.apply(load.subject())));
      }
      attempt(RunLog.label(row), () -> runner.interleave(row.experiment, candidates));
    }
  }

  private TrialRunner.Candidate candidate(RedisLoad load, List<Long> pids) {
    return new TrialRunner.Candidate(
        load.subject(),
        load.row().title,
        pids,
        _ -> load.generator().run(LEAD_IN_SECONDS, timing.seconds));
  }

  void requireNoFailures() throws IOException {
    if (!failed.isEmpty()) {
      throw new IOException("these have failed: " + String.join(", ", failed));
    }
  }
}
