package dev.flotilla.bench.beyond;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.protocol.RespProtocol;
import dev.flotilla.bench.redis.BulkCommands;
import dev.flotilla.bench.redis.CommandLoop;
import dev.flotilla.bench.redis.RedisServers;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Converters;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run beyond} command, which benchmarks a data set many times larger than a node's
 * memory. The command compares random reads and writes with Kvrocks, and runs maintenance
 * operations under a steady load. Results are recorded by experiment, round (repetition), subject
 * (the measured system) and an optional label. A {@link Sample} is one such result. Loading and
 * restoring have only one round.
 */
@Command(
    name = "beyond",
    description = {
      "Loads ten times a node's memory into a cluster whose memory and page cache are capped. Needs root.",
      "Compares GET and SET with Kvrocks. Then takes a backup, replaces a node and adds a group under a steady load, and restores the backup.",
      "Exit code 1 if a request fails, a process exits, or disk usage does not level off."
    })
public final class BeyondBenchmark extends Benchmark {
  /** The sections of the benchmark that {@code --only} selects. */
  private enum Part {
    COMPARE,
    MAINTENANCE
  }

  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 20, /* warmup= */ 40);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description = "The parts to run: compare, maintenance or both.")
  private List<Part> parts = List.of(Part.values());

  @Option(names = "--times", description = "Total size of the values, as a multiple of --memory.")
  private double times = 10;

  @Option(names = "--rate", description = "Requests per second of the steady load.")
  private int rate = 1_000;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = Converters.PositiveSeconds.class,
      description = "Minimum duration of the steady load.")
  private double duration = 1_800;

  @Option(
      names = "--loaded",
      paramLabel = "FOLDER",
      description =
          "Saves the loaded cluster in this directory, or reuses a cluster saved there by a run with the same sizes and ports. Must be on the checkout's file system.")
  private @Nullable Path savedCluster;

  public BeyondBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 23_080);
    memory = "512MiB";
  }

  /** Validates the options, and returns the run's size, such as its number of rounds. */
  @Override
  protected Scale validateOptions() {
    require(times > 0 && times <= 1_000, "--times: above 0, and at most 1,000");
    require(rate >= 100, "--rate: at least 100");
    require(against == null, "--against: this benchmark measures one build");
    return timing.scale();
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    return parts.contains(Part.COMPARE)
        ? Map.of("kvrocks", new RedisServers.Kvrocks(kvrocksProgram()))
        : Map.of();
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, this::runParts);
  }

  private void runParts(Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    // The data set has the same number of keys in every slot.
    PerSlotDataset data = new PerSlotDataset((long) (times * memoryBytes()));
    CappedCluster cluster = load(testbed, runner, data);
    List<String> violations = new ArrayList<>();
    if (parts.contains(Part.COMPARE) && !compare(testbed, runner, cluster, data)) {
      violations.add("requests have failed in the comparison");
    }
    if (parts.contains(Part.MAINTENANCE)) {
      Path scratch = testbed.newProcesses("backups").directory();
      Path backups = scratch.resolve("backups");
      try (SteadyLoad warmUp = new SteadyLoad(data, cluster.redisPort(), testbed.log)) {
        warmUp.start(rate);
        Thread.sleep(Timing.duration(timing.warmup));
        testbed.log.print("warmed up, with %d failures", warmUp.failures());
      }
      try (SteadyLoad load = new SteadyLoad(data, cluster.redisPort(), testbed.log)) {
        load.start(rate);
        violations.addAll(
            new MaintenanceRun(cluster, load, runner, testbed.log, Timing.duration(duration))
                .run(backups));
      }
      cluster.discard();
      runner.add(
          Experiment.BEYOND_LOADING,
          1,
          Subject.FLOTILLA,
          "a restore",
          restore(testbed, backups, scratch, data));
    }
    if (!violations.isEmpty()) {
      throw new IOException(String.join("; ", violations));
    }
  }

  private CappedCluster load(Testbed testbed, TrialRunner runner, PerSlotDataset data)
      throws IOException, InterruptedException {
    CappedCluster cluster = new CappedCluster(testbed, memoryBytes());
    if (savedCluster != null && Files.exists(savedCluster)) {
      cluster.startFrom(savedCluster);
    } else {
      cluster.startEmpty(/* bootstrap= */ true);
      cluster.awaitReady();
      testbed.log.print("loading %,d keys", data.keys());
      runner.add(
          Experiment.BEYOND_LOADING, 1, Subject.FLOTILLA, "", data.load(cluster.redisPort()));
      if (savedCluster != null) {
        cluster.saveTo(savedCluster);
      }
    }
    requireKeys(cluster, data);
    return cluster;
  }

  private static void requireKeys(CappedCluster cluster, PerSlotDataset data)
      throws IOException, InterruptedException {
    cluster.awaitReady();
    try (BulkCommands bulk = new BulkCommands(cluster.redisPort())) {
      long keys = Long.parseLong(bulk.call("DBSIZE"));
      if (keys < data.keys()) {
        throw new IOException("the cluster has only " + keys + " of " + data.keys() + " keys");
      }
    }
  }

  /**
   * Compares GET and SET throughput with Kvrocks, and returns whether all requests to Flotilla
   * succeeded.
   */
  private boolean compare(
      Testbed testbed, TrialRunner runner, CappedCluster cluster, PerSlotDataset data)
      throws IOException, InterruptedException {
    List<Server> servers = new ArrayList<>();
    startKvrocks(testbed, runner, data).ifPresent(servers::add);
    servers.add(new Server(Subject.FLOTILLA, cluster.redisPort(), cluster.pids()));
    long failures = 0;
    // These experiments are random reads and random writes.
    for (Experiment experiment : List.of(Experiment.SIZE_READS, Experiment.SIZE_WRITES)) {
      // A candidate is a system with its load. The runner measures the candidates in turn.
      List<TrialRunner.Candidate> candidates = new ArrayList<>();
      for (Server server : servers) {
        // The protocol sends one command at a time, without WAITAOF.
        CommandLoop loop =
            new CommandLoop(
                List.of(server.port()),
                Scale.CLIENTS,
                new RespProtocol(1, /* waitsForDisks= */ false),
                experiment == Experiment.SIZE_READS ? data::get : data::set,
                testbed.log);
        // The arguments are the unmeasured and the measured seconds.
        long warmUpFailures = loop.run(0, timing.warmup).failures();
        failures += server.subject() == Subject.FLOTILLA ? warmUpFailures : 0;
        Reading.Generator load =
            seconds -> {
              if (server.subject() != Subject.FLOTILLA) {
                // The runner cannot pause the cluster, whose compactions would slow the other
                // system.
                ProcessUsage.awaitQuiet(
                    () -> ProcessUsage.of(cluster.pids()), Duration.ofSeconds(45));
              }
              return loop.run(1, seconds);
            };
        candidates.add(new TrialRunner.Candidate(server.subject(), "", server.pids(), load));
      }
      failures +=
          runner.measure(experiment, timing.wholeSeconds(), candidates).stream()
              .filter(sample -> sample.subject() == Subject.FLOTILLA)
              .mapToLong(Sample::failures)
              .sum();
    }
    // Stops Kvrocks and deletes its data. The Flotilla cluster was started separately, and keeps
    // running.
    testbed.discardAllExcept(Set.of());
    cluster.checkAlive();
    return failures == 0;
  }

  private record Server(Subject subject, int port, List<Long> pids) {}

  /**
   * Starts and loads Kvrocks, if it is installed. Its block cache and memtables are sized as
   * fractions of the memory limit, which their defaults would exceed. WAL archiving is disabled,
   * because there are no replicas.
   */
  private Optional<Server> startKvrocks(Testbed testbed, TrialRunner runner, PerSlotDataset data)
      throws IOException, InterruptedException {
    ServerStarter starter =
        new RedisServers.Kvrocks(
            kvrocksProgram(),
            testbed.cgroups.limitMemory(memoryBytes(), List.of()),
            List.of(
                "--rocksdb.wal_ttl_seconds",
                "0",
                "--rocksdb.wal_size_limit_mb",
                "0",
                "--rocksdb.block_cache_size",
                "" + memoryMib() / 4,
                "--rocksdb.write_buffer_size",
                "" + Math.min(64, memoryMib() / 16)));
    try {
      starter.version(testbed.environment);
    } catch (IOException _) {
      return Optional.empty(); // Kvrocks is not installed, which was already reported at startup.
    }
    Deployment kvrocks = testbed.start(Testbed.Kind.KVROCKS, starter);
    int port = SystemDrivers.address(kvrocks.address()).getPort();
    runner.add(Experiment.BEYOND_LOADING, 1, Subject.KVROCKS, "", data.load(port));
    ProcessUsage.awaitQuiet(() -> ProcessUsage.of(kvrocks.pids()), Duration.ofMinutes(5));
    return Optional.of(new Server(Subject.KVROCKS, port, kvrocks.pids()));
  }

  private Reading restore(Testbed testbed, Path backups, Path scratch, PerSlotDataset data)
      throws IOException, InterruptedException {
    CappedCluster cluster = new CappedCluster(testbed, memoryBytes());
    cluster.startEmpty(/* bootstrap= */ false);
    long startNanos = System.nanoTime();
    cluster.command("restore", backups.toString(), "--open", "--work-dir=" + scratch);
    requireKeys(cluster, data);
    return Reading.of(data.keys(), startNanos, 0);
  }

  private static String kvrocksProgram() {
    return System.getenv().getOrDefault("KVROCKS", "kvrocks");
  }

  private long memoryBytes() {
    return (long) memoryMib() << 20;
  }
}
