package dev.flotilla.bench.redis;

import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the servers and the timed steps of {@link MigrationBenchmark}, which migrates data between
 * Redis and Flotilla. Times are in seconds.
 */
final class MigrationSteps {
  private static final Duration TIMEOUT = Duration.ofHours(2);
  private static final int VALUE_BYTES = 256;
  private static final int WRITES_PER_INTERVAL = 20;

  /**
   * The interval between write batches. With {@link #WRITES_PER_INTERVAL}, this gives 1,000 writes
   * per second.
   */
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  /**
   * The durations of a live copy (an import or export while the source accepts writes): until the
   * command prompts the operator to stop the writers, and from that stop until the command exits.
   */
  record LiveTimes(String command, double untilPrompt, double afterStop) {}

  private final Testbed testbed;
  private final Processes processes;
  private final int redisPort;
  private final int flotillaPort;
  private final SplittableRandom random = new SplittableRandom(1);
  private @Nullable Deployment cluster;

  MigrationSteps(Testbed testbed) throws IOException, InterruptedException {
    this.testbed = testbed;
    this.processes = testbed.newProcesses("migration");
    this.redisPort = testbed.environment.basePort() + Testbed.Kind.VALKEY.portOffset;
    this.flotillaPort = redisPort + 1;
    RedisServers.launch(
        processes,
        List.of(),
        "redis-server",
        redisPort,
        List.of("--save", "", "--enable-debug-command", "local", "--notify-keyspace-events", "EA"));
  }

  /**
   * Fills Redis with test data. A quarter of the keys are small hashes, and half have a TTL. One
   * additional sorted set has half as many members as there are keys.
   */
  void fillRedis(int keys) throws IOException, InterruptedException {
    timeRedis("flushall");
    try (BulkCommands redis = new BulkCommands(redisPort)) {
      for (int from = 0; from < keys; from += BulkCommands.ELEMENTS_PER_COMMAND) {
        redis.pipeline(
            IntStream.range(from, Math.min(keys, from + BulkCommands.ELEMENTS_PER_COMMAND))
                .mapToObj(this::writeCommand)
                .toList());
      }
      redis.sendChunked(
          List.of("ZADD", "board"),
          keys / 2,
          i -> List.of("" + i * 7_919L % 100_003, "player:" + i));
    }
  }

  private List<String> writeCommand(int key) {
    byte[] bytes = new byte[VALUE_BYTES / 2];
    random.nextBytes(bytes);
    String value = HexFormat.of().formatHex(bytes);
    return switch (key % 4) {
      case 0 -> List.of("HSET", "user:" + key, "name", "n" + key, "bio", value);
      case 2 -> List.of("SET", "page:" + key, value);
      default -> List.of("SET", "page:" + key, value, "EX", "86400");
    };
  }

  double timeRedis(String... arguments) throws IOException, InterruptedException {
    return time(
        arguments[0],
        Stream.concat(Stream.of("redis-cli", "-e", "-p", "" + redisPort), Stream.of(arguments))
            .toList());
  }

  /** Replaces the cluster with a new one, and returns the time until it was ready. */
  double startCluster(String... extraOptions) throws IOException, InterruptedException {
    testbed.discardAllExcept(Set.of());
    List<String> options = new ArrayList<>(List.of("--groups=3", "--nodes=3"));
    options.addAll(List.of(extraOptions));
    Map<String, String> variables = new HashMap<>(testbed.serverVariables());
    variables.put("FLOTILLA_BALANCER_REDIS", "127.0.0.1:" + flotillaPort);
    long start = System.nanoTime();
    // SERVERS is the kind for a custom deployment, and 0 is the offset from the base port.
    cluster = testbed.start(Testbed.Kind.SERVERS, new FlotillaStarter(0, options, variables));
    return secondsSince(start, "start");
  }

  double bootstrapFromDump() throws IOException, InterruptedException {
    double seconds = startCluster("--restore=" + dump());
    requireAllKeys();
    return seconds;
  }

  double importFile() throws IOException, InterruptedException {
    double seconds = time("import", command("import", dump().toString()));
    requireAllKeys();
    return seconds;
  }

  double exportFile() throws IOException, InterruptedException {
    return time("export", command("export", "--format=rdb"));
  }

  private void requireAllKeys() throws IOException {
    if (!RedisServers.call(flotillaPort, "DBSIZE").equals(RedisServers.call(redisPort, "DBSIZE"))) {
      throw new IOException("the cluster has not as many keys as Redis");
    }
  }

  /**
   * Runs a live copy from Redis into a new cluster, and then another back into the emptied Redis.
   */
  List<LiveTimes> copyInAndOut(int keys) throws IOException, InterruptedException {
    startCluster();
    LiveTimes in = copyUnderWrites("import", redisPort, keys);
    timeRedis("flushall");
    return List.of(in, copyUnderWrites("export", flotillaPort, keys));
  }

  private LiveTimes copyUnderWrites(String direction, int sourcePort, int keys)
      throws IOException, InterruptedException {
    String name = direction + "-" + keys;
    long start = System.nanoTime();
    Process copy =
        processes.start(
            name, command(direction, "--redis=redis://127.0.0.1:" + redisPort), Map.of());
    try (BulkCommands writer = new BulkCommands(sourcePort)) {
      for (long steps = 0; !Files.readString(processes.logFile(name)).contains("press Ctrl-C"); ) {
        long due = (System.nanoTime() - start) / WRITE_INTERVAL.toNanos();
        if (copy.waitFor(WRITE_INTERVAL) || System.nanoTime() - start > TIMEOUT.toNanos()) {
          throw new IOException(name + " has not asked for the stop");
        }
        writer.pipeline(
            random
                .ints((due - steps) * WRITES_PER_INTERVAL, 0, keys)
                .mapToObj(this::writeCommand)
                .toList());
        steps = due;
      }
    }
    double untilPrompt = secondsSince(start, name);
    long stop = System.nanoTime();
    copy.destroy(); // SIGTERM acts like Ctrl-C
    awaitSuccess(name, copy);
    double afterStop = secondsSince(stop, name + " after the stop");
    requireAllKeys();
    return new LiveTimes(direction, untilPrompt, afterStop);
  }

  private Path dump() {
    return processes.directory().resolve("data-" + redisPort).resolve("dump.rdb");
  }

  private List<String> command(String... arguments) {
    return testbed.command(Objects.requireNonNull(cluster), arguments);
  }

  private double time(String name, List<String> command) throws IOException, InterruptedException {
    long start = System.nanoTime();
    awaitSuccess(
        name,
        processes.startWithOutputFile(processes.directory().resolve(name + ".out"), name, command));
    return secondsSince(start, name);
  }

  private static void awaitSuccess(String name, Process process)
      throws IOException, InterruptedException {
    if (!process.waitFor(TIMEOUT) || process.exitValue() != 0) {
      throw new IOException(name + " has failed");
    }
  }

  private double secondsSince(long startNanos, String step) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    testbed.log.print("%s: %.2f s", step, seconds);
    return seconds;
  }
}
