package dev.flotilla.bench.moves;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Converters;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.slot.Slots;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run moves} command, which performs the same moves (slot migrations) in Flotilla
 * and in Valkey and compares the impact on clients. The benchmark runs for each of the {@link
 * Builds}, the versions of Flotilla under comparison.
 */
@Command(
    name = "moves",
    description = {
      "Adds a group under load and removes it without load, in Flotilla and then in Valkey 9.",
      "The load is measured for --seconds before the group is added. Exit code 1 when a request to Flotilla failed."
    })
public final class MovesBenchmark extends Benchmark {
  private static final int VALKEY_PORT_OFFSET = 100;

  // By default, 1 round of 20 seconds, after 60 seconds of warm-up.
  @Mixin private Timing timing = new Timing(/* rounds= */ 1, /* seconds= */ 20, /* warmup= */ 60);

  @Option(names = "--groups", description = "Initial number of groups.")
  private int groups = 3;

  @Option(names = "--keys", description = "Number of keys.")
  private int keys = 1_000_000;

  @Option(
      names = "--value-bytes",
      paramLabel = "SIZE",
      converter = Converters.Bytes.class,
      description = "Value size in bytes.")
  private int valueBytes = 128;

  @Option(names = "--clients", description = "Concurrent clients.")
  private int clients = 64;

  @Option(
      names = "--valkey",
      description = "The Valkey server executable; an empty name skips Valkey.")
  private String valkey = "valkey-server";

  private boolean requestFailed;

  public MovesBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 28_080);
  }

  @Override
  protected Scale validateOptions() {
    require(
        groups >= 1 && groups <= 16 && clients >= 1 && keys >= clients && valueBytes >= 16,
        "It needs 1 to 16 groups, a key for each client and values of 16 bytes.");
    return timing.scale();
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    int exitCode =
        run(
            builds,
            (testbed, runner) ->
                runner.runRounds(timing.rounds, round -> runRound(testbed, runner, round)));
    return requestFailed ? ExitCode.SOFTWARE : exitCode;
  }

  /**
   * Runs one round. Flotilla always goes first, because Valkey is configured with Flotilla's slot
   * assignments.
   */
  private void runRound(Testbed testbed, TrialRunner runner, int round)
      throws IOException, InterruptedException {
    // SERVERS is the generic kind of deployment, for which the caller supplies the starter.
    Deployment deployment = testbed.start(Kind.SERVERS, new FlotillaStarter(groups, memoryMib()));
    List<Integer> before;
    List<Integer> after;
    try (FlotillaCluster flotilla =
        new FlotillaCluster(deployment.address(), deployment.processes.directory())) {
      MoveTrial.Result result = trial(flotilla);
      requestFailed |= result.before().errors.sum() + result.during().errors.sum() > 0;
      before = flotilla.ownersBefore();
      after = flotilla.ownersAfter();
      new ResultRecorder(runner, testbed.log, round, Subject.FLOTILLA, before, after)
          .store(result, flotilla.pausesMillis(), keys, valueBytes);
    }
    testbed.discardAllExcept(Set.of());
    if (!valkey.isEmpty()) {
      Processes processes = testbed.newProcesses("valkey");
      ValkeyCluster cluster =
          new ValkeyCluster(before, after, testbed.environment.basePort() + VALKEY_PORT_OFFSET);
      cluster.start(valkey, processes);
      new ResultRecorder(runner, testbed.log, round, Subject.VALKEY, before, after)
          .store(trial(cluster), List.of(), keys, valueBytes);
      testbed.discard(processes);
    }
  }

  /** Preloads the cluster, adds a group under load, and removes it without load. */
  private MoveTrial.Result trial(GrowingCluster cluster) throws IOException, InterruptedException {
    return new MoveTrial(cluster, keys, valueBytes, clients)
        .run(Timing.duration(timing.warmup), Timing.duration(timing.seconds));
  }

  /**
   * Stores one system's results for the report, as one {@link Reading} (rate, latencies and further
   * details) per phase. A pause is the time for which a migration blocked its slots, and shrinking
   * is the removal of the added group.
   *
   * @param before the group that owns each slot before a group is added
   * @param after the group that owns each slot afterwards
   */
  private record ResultRecorder(
      TrialRunner runner,
      RunLog log,
      int round,
      Subject system,
      List<Integer> before,
      List<Integer> after) {

    void store(MoveTrial.Result result, List<Long> pausesMillis, int keys, int valueBytes)
        throws IOException {
      runner.add(Experiment.MOVES, round, system, "before", reading(result.before()));
      runner.add(
          Experiment.MOVES,
          round,
          system,
          "during",
          withPercentiles(reading(result.during()), "logged pause", pausesMillis, 1));
      int[] moved =
          IntStream.range(0, keys).filter(key -> isMigrated(MoveTrial.slotOf(key))).toArray();
      double megabytes =
          IntStream.of(moved).mapToLong(key -> MoveTrial.key(key).length() + valueBytes).sum()
              / 1e6;
      double seconds = result.shrinkSeconds();
      runner.add(
          Experiment.MOVES_BACK,
          round,
          system,
          "",
          // Only the rate and the duration apply. The warm-up time, latencies and failures are 0.
          new Reading(moved.length / seconds, seconds, 0, 0, 0, 0)
              .withDetail("slots", (double) movingSlots().count())
              .withDetail("keys", moved.length)
              .withDetail("MB", megabytes)
              .withDetail("MB a second", megabytes / seconds));
    }

    private boolean isMigrated(int slot) {
      return !before.get(slot).equals(after.get(slot));
    }

    private IntStream movingSlots() {
      return IntStream.range(0, Slots.COUNT).filter(this::isMigrated);
    }

    private Reading reading(MoveTrial.PhaseStats phase) {
      if (phase.errors.sum() > 0) {
        log.print("the first error: %s", phase.firstError.get());
      }
      Reading reading =
          new Reading(
              phase.perSecond(),
              phase.seconds,
              0,
              phase.micros.getValueAtPercentile(50) / 1e3,
              phase.micros.getValueAtPercentile(99) / 1e3,
              phase.errors.sum());
      List<Long> longest =
          movingSlots()
              .mapToObj(phase.maxMicrosBySlot::get)
              .filter(micros -> micros > 0)
              .sorted()
              .toList();
      return withPercentiles(reading, "longest request of a moving slot", longest, 1e3);
    }

    private static Reading withPercentiles(
        Reading reading, String name, List<Long> sorted, double unitsPerMilli) {
      return sorted.isEmpty()
          ? reading
          : reading
              .withDetail(name + ": p50, ms", sorted.get(sorted.size() / 2) / unitsPerMilli)
              .withDetail(
                  name + ": p99, ms",
                  sorted.get(Math.ceilDiv(sorted.size() * 99, 100) - 1) / unitsPerMilli)
              .withDetail(name + ": worst, ms", sorted.getLast() / unitsPerMilli);
    }
  }
}
