package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.report.BystanderPage;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run bystander} command, which measures what a {@link BystanderLoad} feels while
 * its database does maintenance. The systems run one after the other.
 */
@Command(
    name = "bystander",
    description = {
      "Measures a small application's latency during KEYS, large commands, a backup, a mass expiry and the addition of a group.",
      "Valkey and Kvrocks are measured too if they are installed; the environment variables VALKEY_SERVER and KVROCKS can name the executables."
    })
public final class BystanderBenchmark extends Benchmark {
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(20);
  private static final int WARM_UP_RATE_FACTOR = 8;
  private static final int PIPELINE_DEPTH = 1_000;

  /** The keys of the mass expiry get this many times as long as the other keys took to load. */
  private static final double EXPIRY_LEAD_FACTOR = 1.2;

  @Mixin private Timing timing = new Timing(/* rounds= */ 1, /* seconds= */ 20, /* warmup= */ 120);

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "Number of other keys. Half as many expire, and form a sorted set.")
  private int keys = 1_000_000;

  @Option(names = "--rate", description = "The application's requests per second.")
  private int rate = 500;

  private final Map<String, ServerStarter> rivals =
      Map.of(
          "valkey",
          new RedisServers.Valkey(System.getenv().getOrDefault("VALKEY_SERVER", "valkey-server")),
          "kvrocks",
          new RedisServers.Kvrocks(System.getenv().getOrDefault("KVROCKS", "kvrocks")));
  private Set<String> installed = Set.of();

  public BystanderBenchmark(BenchWorkspace workspace) {
    super(workspace, /* basePort= */ 25_080);
  }

  @Override
  protected Scale validateOptions() {
    require(keys >= 1_000 && keys <= 10_000_000, "--keys: from 1,000 to 10,000,000");
    require(rate >= 1 && rate <= 10_000, "--rate: from 1 to 10,000");
    require(against == null, "--against: this benchmark measures one build");
    return timing.scale();
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    return new TreeMap<>(rivals);
  }

  @Override
  protected StoredRun initialResults(Testbed testbed) throws IOException, InterruptedException {
    StoredRun empty = super.initialResults(testbed);
    installed = empty.conditions().versions().keySet();
    return empty;
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, this::measureAll);
  }

  private void measureAll(Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    for (int round = 1; round <= timing.rounds; round++) {
      measureFlotilla(testbed, runner, round);
      testbed.discardAllExcept(Set.of());
      for (Map.Entry<String, ServerStarter> rival : comparedSystems().entrySet()) {
        if (installed.contains(rival.getKey())) {
          boolean isValkey = rival.getKey().equals("valkey");
          Deployment servers =
              testbed.start(isValkey ? Kind.VALKEY : Kind.KVROCKS, rival.getValue());
          Subject subject = isValkey ? Subject.VALKEY : Subject.KVROCKS;
          Run run = new Run(runner, round, subject, RedisServers.port(servers.address()));
          run.measureCommonWork(/* warmUpSeconds= */ 1, () -> run.call("BGSAVE"));
          testbed.discardAllExcept(Set.of());
        }
      }
    }
  }

  private void measureFlotilla(Testbed testbed, TrialRunner runner, int round)
      throws IOException, InterruptedException {
    Deployment cluster = testbed.startFlotilla("--groups=3", "--nodes=3");
    int port = RedisServers.port(cluster.processList().path("balancer").path("redis").asString());
    Path backups = testbed.newProcesses("backups").directory().resolve("backups");
    Run run = new Run(runner, round, Subject.FLOTILLA, port);
    run.measureCommonWork(
        timing.warmup, () -> command(testbed, cluster, "backup", "create", backups.toString()));
    run.measure("a group is added", () -> command(testbed, cluster, "groups", "add", "g4"));
  }

  /** Runs a command at the lowest priority, because its JVM would run on another machine. */
  private static void command(Testbed testbed, Deployment cluster, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("nice", "-n", "19"));
    command.addAll(testbed.command(cluster, arguments));
    cluster.processes.run(arguments[0], command, Map.of(), COMMAND_TIMEOUT);
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  /** One round of one system. */
  private final class Run {
    private final TrialRunner runner;
    private final int round;
    private final Subject subject;
    private final int port;

    Run(TrialRunner runner, int round, Subject subject, int port) {
      this.runner = runner;
      this.round = round;
      this.subject = subject;
      this.port = port;
    }

    void measureCommonWork(double warmUpSeconds, Work backup)
        throws IOException, InterruptedException {
      store(
          BystanderLoad.KEYS,
          number -> List.of("SET", BystanderLoad.key(number), BystanderLoad.VALUE));
      long startMillis = System.currentTimeMillis();
      store(keys, number -> List.of("SET", "page:" + number, BystanderLoad.VALUE));
      long loadMillis = System.currentTimeMillis() - startMillis;
      try (BulkCommands bulk = new BulkCommands(port)) {
        bulk.sendChunked(
            List.of("ZADD", "board"),
            keys / 2,
            number -> List.of("" + number * 7_919L % 100_003, "player:" + number));
      }
      try (BystanderLoad _ = new BystanderLoad(port, WARM_UP_RATE_FACTOR * rate)) {
        Thread.sleep(Timing.duration(warmUpSeconds));
      }
      measure(BystanderPage.NO_MAINTENANCE, () -> {});
      measure("KEYS", () -> call("KEYS", "*:777"));
      measure("ZUNIONSTORE", () -> call("ZUNIONSTORE", "copy", "1", "board"));
      measure("DEL of two large sets", () -> call("DEL", "copy", "board"));
      measure("a backup", backup);
      long dueMillis = System.currentTimeMillis() + (long) (EXPIRY_LEAD_FACTOR * loadMillis);
      store(
          keys / 2,
          number ->
              List.of("SET", "session:" + number, BystanderLoad.VALUE, "PXAT", "" + dueMillis));
      Thread.sleep(Math.max(0, dueMillis - System.currentTimeMillis()));
      measure("a mass expiry", () -> {});
    }

    private void store(int count, IntFunction<List<String>> command)
        throws IOException, InterruptedException {
      try (BulkCommands bulk = new BulkCommands(port)) {
        for (int from = 0; from < count; from += PIPELINE_DEPTH) {
          bulk.pipeline(
              IntStream.range(from, Math.min(count, from + PIPELINE_DEPTH))
                  .mapToObj(command)
                  .toList());
        }
      }
    }

    void call(String... command) throws IOException {
      try (RespConnection connection = new RespConnection(port, COMMAND_TIMEOUT)) {
        connection.callOrThrow(command);
      }
    }

    /** Measures for as long as the work takes, and at least for the time of {@code --seconds}. */
    void measure(String name, Work work) throws IOException, InterruptedException {
      try (BystanderLoad bystander = new BystanderLoad(port, rate)) {
        long startNanos = System.nanoTime();
        work.run();
        Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
        Thread.sleep(Timing.duration(timing.seconds).minus(took));
        Reading reading = bystander.stop().withDetail("answered after, s", took.toMillis() / 1e3);
        runner.add(Experiment.BYSTANDER, round, subject, name, reading);
      }
    }
  }
}
