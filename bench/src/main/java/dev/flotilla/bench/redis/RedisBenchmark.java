package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.redis.CommandLoads.CollectionType;
import dev.flotilla.bench.report.RedisPage;
import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ServerStarter;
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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The {@code bench/run redis} command, which compares Flotilla's Redis port with its HTTP API, with
 * Valkey and Kvrocks, and with the performance targets.
 *
 * <p>A part is a selectable workload, and a row is one of its results in the report. In their
 * names, {@code _TWO} means through two balancers, {@code _ALONE} on one connection, and {@code
 * _STALE} on the port that allows stale reads. {@code WAKING} is the wake-up latency of BLPOP, with
 * a plain SET ({@code COMMIT}) as its baseline. {@code AGING} measures a heavily used list, {@code
 * SIZES} collections of two sizes, and {@code STALL} a failover with suspended followers.
 */
@Command(
    name = "redis",
    description = {
      "Compares the Redis port with HTTP, Valkey and Kvrocks.",
      "Three groups warm up for --warmup, with the selected workloads in rotation. A system that is not installed is skipped; the environment variables VALKEY_SERVER and KVROCKS can name the executables."
    })
public final class RedisBenchmark extends Benchmark {
  private static final String VALKEY = "valkey";
  private static final String KVROCKS = "kvrocks";
  private static final int LARGE_SIZE_FACTOR = 10;
  private static final int STALE_PORT_OFFSET = 290;

  /**
   * The heap of an additional balancer that {@code GET_UNCACHED} uses to provoke cache misses. Its
   * read cache gets a sixth of the heap, which holds 100,000 of the benchmark's records.
   */
  private static final String SMALL_HEAP = "-Xms144m -Xmx144m";

  /**
   * The factor by which idle measurements are lengthened, because Linux reports CPU time in 10 ms
   * ticks.
   */
  private static final int IDLE_DURATION_FACTOR = 5;

  // By default, 3 rounds of 2 seconds, after 90 seconds of warm-up.
  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 2, /* warmup= */ 90);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description =
          "These parts only: ${COMPLETION-CANDIDATES}. The last eight do not run by default.")
  private List<RedisPart> only = List.of();

  @Option(
      names = "--rivals",
      split = ",",
      defaultValue = VALKEY + "," + KVROCKS,
      paramLabel = "SYSTEM",
      description = "The systems to compare with, or none.")
  private List<String> rivals = List.of();

  @Option(
      names = "--alone",
      description =
          "Skips the other systems, and the baseline parts that the selected parts are compared with.")
  private boolean alone;

  @Option(
      names = "--no-baselines",
      description = "Skips the baseline parts, but not the other systems.")
  private boolean noBaselines;

  @Option(
      names = "--cluster",
      paramLabel = "DIRECTORY",
      description =
          "Writes to the running flotilla up with this data directory, instead of starting a cluster. With --against, give one for each build.")
  private @Nullable List<Path> existingCluster;

  @Option(
      names = "--interleave",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description =
          "Compares CPU time precisely: one workload at a time warms the caches for this long, and then alternates between the systems, which are not paused. Use many short rounds.")
  private @Nullable Double interleave;

  @Option(
      names = "--cache-warmup",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description =
          "Measures one workload at a time, after it has warmed the caches for this long.")
  private @Nullable Double cacheWarmUp;

  @Option(names = "--keys", paramLabel = "N", description = "Number of strings, and of hashes.")
  private int keys = Scale.KEYS;

  @Option(
      names = "--members",
      paramLabel = "N",
      description =
          "Number of members in the sorted set. The part sizes compares this size with ten times as many.")
  private int members = 1_000_000;

  @Option(
      names = "--collection",
      paramLabel = "TYPE",
      description = "Collection type in the part sizes: zset or hash.")
  private CollectionType collection = CollectionType.ZSET;

  @Option(
      names = "--pending",
      paramLabel = "N",
      description = "Number of pending entries in the part stream-pending.")
  private int pending = 1_000_000;

  @Option(
      names = "--pushes",
      paramLabel = "N",
      description = "Number of pushes, and of pops, in the part aging.")
  private int pushes = 5_000_000;

  @Option(
      names = "--settle",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "How long the part aging waits for disk space to be reclaimed.")
  private double settle = 60;

  private final ServerStarter valkey =
      new RedisServers.Valkey(System.getenv().getOrDefault("VALKEY_SERVER", "valkey-server"));
  private final ServerStarter kvrocks =
      new RedisServers.Kvrocks(System.getenv().getOrDefault("KVROCKS", "kvrocks"));
  private Set<String> installed = Set.of();

  public RedisBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 30_080);
  }

  /** Validates the options, and returns the run's size, such as its number of rounds. */
  @Override
  protected Scale validateOptions() {
    require(keys >= 100 && keys <= Dataset.MAX_INITIAL_KEYS, "--keys: from 100 to 10,000,000");
    require(
        members >= 100 && members <= Dataset.MAX_INITIAL_KEYS / LARGE_SIZE_FACTOR,
        "--members: from 100 to 1,000,000");
    require(interleave == null || cacheWarmUp == null, "--cache-warmup: --interleave has its own");
    require(pending >= 1, "--pending: at least 1");
    require(pushes >= 1_000 && pushes <= 1_000_000_000, "--pushes: from 1,000 to a billion");
    require(
        List.of(VALKEY, KVROCKS, "none").containsAll(rivals),
        "--rivals knows valkey, kvrocks and none, not " + rivals);
    require(
        existingCluster == null || !only.contains(RedisPart.FAILOVER),
        "--cluster: the part failover kills nodes, and needs a cluster of its own");
    require(
        existingCluster == null || !only.contains(RedisPart.GET_STALE),
        "--cluster: the part get-stale opens a port, and needs a cluster of its own");
    require(
        existingCluster == null
            || existingCluster.size() == 1 + (against == null ? 0 : against.size()),
        "--cluster: give one for each build");
    return timing.scale();
  }

  private boolean isChosen(RedisPart part) {
    return only.isEmpty()
        ? part.isDefault() && (existingCluster == null || part != RedisPart.FAILOVER)
        : only.contains(part);
  }

  private Set<RedisPart> withBaselines() {
    Set<RedisPart> parts = EnumSet.noneOf(RedisPart.class);
    for (RedisPart part : Arrays.stream(RedisPart.values()).filter(this::isChosen).toList()) {
      parts.add(part);
      parts.addAll(alone || noBaselines ? List.of() : part.baselines());
    }
    return parts;
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    Map<String, ServerStarter> programs = new TreeMap<>(Map.of(VALKEY, valkey, KVROCKS, kvrocks));
    programs.keySet().retainAll(alone ? List.of() : rivals);
    return programs;
  }

  /** Also records which systems are installed, namely those that reported a version. */
  @Override
  protected StoredRun initialResults(Testbed testbed) throws IOException, InterruptedException {
    StoredRun empty = super.initialResults(testbed);
    installed = empty.conditions().versions().keySet();
    return empty;
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    Iterator<Path> clusters = existingCluster == null ? null : existingCluster.iterator();
    return run(
        builds,
        (testbed, runner) ->
            new Run(testbed, runner, clusters == null ? null : clusters.next()).measure());
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    return RedisPage.targets(run);
  }

  /**
   * The servers and workloads for one Flotilla build; the inherited option {@code --against} adds
   * builds to compare with. A {@link Subject} is a measured system, and a {@link Kind} identifies a
   * set of server processes.
   */
  private final class Run {
    /** Starts and stops the processes of the measured systems. */
    private final Testbed testbed;

    private final TrialRunner runner;
    private final RedisLoadRunner loads;
    private final CommandLoads commands;

    /**
     * Creates loads like {@link #commands}, but on ten times as many keys, to provoke cache misses.
     */
    private final CommandLoads manyKeys;

    private final QueueLoads queues;
    private final Deployment cluster;
    private final Path data;
    private final List<String> nodes;
    private final int port;
    private final Map<Kind, Deployment> others = new EnumMap<>(Kind.class);

    Run(Testbed testbed, TrialRunner runner, @Nullable Path existing)
        throws IOException, InterruptedException {
      this.testbed = testbed;
      this.runner = runner;
      this.loads = new RedisLoadRunner(runner, timing, testbed.log);
      this.commands = new CommandLoads("bench-", keys, testbed.log);
      this.manyKeys = new CommandLoads("bench-many-", LARGE_SIZE_FACTOR * keys, testbed.log);
      if (existing == null) {
        cluster =
            isChosen(RedisPart.GET_STALE)
                ? testbed.startFlotilla(
                    "--groups=3",
                    "--nodes=3",
                    "--set=balancer.redis-stale=127.0.0.1:" + stalePort())
                : testbed.startFlotilla("--groups=3", "--nodes=3");
        data = cluster.dataDirectory();
      } else {
        data = existing.toAbsolutePath();
        cluster = testbed.start(Kind.SERVERS, new RedisServers.ExistingCluster(data));
      }
      JsonNode file = JsonMapper.shared().readTree(Files.readString(data.resolve("cluster.json")));
      JsonNode address = file.path("balancer").path("redis");
      if (!address.isString()) {
        throw new IOException("the balancer has no Redis port: " + file.path("balancer"));
      }
      port = RedisServers.port(address.asString());
      nodes = file.path("nodes").valueStream().map(node -> node.path("http").asString()).toList();
      queues = new QueueLoads(port);
    }

    private int stalePort() {
      return testbed.environment.basePort() + STALE_PORT_OFFSET;
    }

    void measure() throws IOException, InterruptedException {
      for (RedisPart part : withBaselines()) {
        // attempt() records a failure instead of throwing it, so that the other parts still run.
        loads.attempt(part.toString(), () -> prepare(part));
        if (isChosen(part) && installed.contains(VALKEY)) {
          loads.attempt(part + " on valkey", () -> prepareCompetitor(part, Subject.VALKEY));
        }
        if (isChosen(part) && installed.contains(KVROCKS) && part != RedisPart.BULLMQ) {
          loads.attempt(part + " on kvrocks", () -> prepareCompetitor(part, Subject.KVROCKS));
        }
      }
      loads.warmUp();
      if (interleave != null) {
        loads.interleave(this::pids, interleave);
      } else if (cacheWarmUp != null) {
        loads.measureRowByRow(this::pids, cacheWarmUp);
      } else {
        loads.measure(this::pids);
      }
      if (isChosen(RedisPart.BLOCKED)) {
        measureBlocked(RedisRow.BLOCKED);
      }
      if (isChosen(RedisPart.BLOCKED_CONSUMERS)) {
        measureBlocked(RedisRow.BLOCKED_CONSUMERS);
      }
      if (isChosen(RedisPart.FAILOVER)) {
        measureFailovers();
      }
      loads.requireNoFailures();
    }

    /**
     * Adds a part's loads for Flotilla. They omit {@code WAITAOF}, which only Valkey needs. Form
     * posts are requests to the HTTP API.
     */
    private void prepare(RedisPart part) throws IOException, InterruptedException {
      switch (part) {
        case SET -> add(RedisRow.SET, commands.set(port, /* waitAof= */ false));
        case HTTP_SET ->
            add(RedisRow.HTTP_SET, commands.formPosts(cluster.address(), port, /* writes= */ true));
        case SET_EX -> add(RedisRow.SET_EX, commands.setWithExpiry(port));
        case HSET -> add(RedisRow.HSET, commands.hset(port, /* waitAof= */ false));
        case MULTI -> add(RedisRow.MULTI, commands.multi(port, /* waitAof= */ false));
        case PIPELINE ->
            add(
                RedisRow.PIPELINE,
                commands.pipelines(port, /* writes= */ true, /* waitAof= */ false));
        case INCR -> add(RedisRow.INCR, commands.incr(List.of(port)));
        case LPUSH -> add(RedisRow.LPUSH, commands.lpush(List.of(port)));
        case INCR_TWO -> add(RedisRow.INCR_TWO, commands.incr(bothBalancers()));
        case LPUSH_TWO -> add(RedisRow.LPUSH_TWO, commands.lpush(bothBalancers()));
        case ZADD ->
            add(
                RedisRow.ZADD,
                commands.collection(port, CollectionType.ZSET, members, /* waitAof= */ false));
        case GET, GET_PIPELINE, GET_ALONE, GET_UNCACHED, GET_STALE ->
            prepareReads(part, Subject.FLOTILLA);
        case HTTP_GET ->
            add(
                RedisRow.HTTP_GET,
                commands.formPosts(cluster.address(), port, /* writes= */ false));
        case BULLMQ ->
            add(RedisRow.JOBS, BullMqLoad.start(testbed, List.of(port), /* waitAof= */ false));
        case BULLMQ_TWO ->
            add(
                RedisRow.JOBS_TWO,
                BullMqLoad.start(testbed, bothBalancers(), /* waitAof= */ false));
        case STREAM -> add(RedisRow.STREAM, StreamQueueLoad.prepare(port, /* waitAof= */ false, 0));
        // The stream has a backlog of unacknowledged entries.
        case STREAM_PENDING ->
            add(
                RedisRow.STREAM_PENDING,
                StreamQueueLoad.prepare(port, /* waitAof= */ false, pending));
        case WAKING -> {
          if (!alone) {
            add(RedisRow.COMMIT, queues::measureSetLatency);
          }
          add(RedisRow.WAKING, queues::measureWakeUpLatency);
        }
        case AGING -> {
          testbed.log.print("pushing and popping %,d elements", pushes);
          store(
              RedisRow.DISK, 1, Subject.FLOTILLA, new QueueAging(port, nodes, pushes).age(settle));
          add(RedisRow.NEW_QUEUE, queues.pops(QueueAging.FRESH_KEY));
          add(RedisRow.OLD_QUEUE, queues.pops(QueueAging.AGED_KEY));
        }
        case SIZES -> {
          add(RedisRow.SMALL, commands.collection(port, collection, members, /* waitAof= */ false));
          add(
              RedisRow.LARGE,
              commands.collection(
                  port, collection, LARGE_SIZE_FACTOR * members, /* waitAof= */ false));
        }
        // These parts run after all other measurements.
        case BLOCKED, BLOCKED_CONSUMERS, FAILOVER -> {}
      }
    }

    /** Adds a GET load. {@code get} first stores the keys, which {@code getPreloaded} reuses. */
    private void prepareReads(RedisPart part, Subject subject)
        throws IOException, InterruptedException {
      boolean isFlotilla = subject == Subject.FLOTILLA;
      int serverPort = isFlotilla ? port : portOf(subject);
      CommandLoop get = commands.get(serverPort);
      switch (part) {
        case GET_PIPELINE ->
            loads.add(
                new RedisLoad(
                    RedisRow.GET_PIPELINE,
                    subject,
                    commands.pipelines(serverPort, /* writes= */ false, /* waitAof= */ false)));
        case GET_ALONE ->
            loads.add(new RedisLoad(RedisRow.GET_ALONE, subject, get.withOneConnection()));
        case GET_UNCACHED -> {
          CommandLoop many = manyKeys.get(serverPort);
          loads.add(
              new RedisLoad(
                  RedisRow.GET_UNCACHED,
                  subject,
                  isFlotilla ? manyKeys.getPreloaded(smallCacheBalancerPort()) : many));
        }
        case GET_STALE -> {
          CommandLoop stale = isFlotilla ? commands.getPreloaded(stalePort()) : get;
          loads.add(new RedisLoad(RedisRow.GET_STALE, subject, stale));
          loads.add(new RedisLoad(RedisRow.GET_STALE_ALONE, subject, stale.withOneConnection()));
        }
        default -> loads.add(new RedisLoad(RedisRow.GET, subject, get));
      }
    }

    private int smallCacheBalancerPort() throws IOException, InterruptedException {
      return extraBalancerPort(Kind.SMALL_BALANCER, Map.of("FLOTILLA_JAVA_OPTS", SMALL_HEAP));
    }

    private int extraBalancerPort(Kind kind, Map<String, String> extra)
        throws IOException, InterruptedException {
      Map<String, String> variables = new TreeMap<>(testbed.serverVariables());
      variables.putAll(extra);

      return portOf(
          kind,
          new RedisServers.SecondBalancer(kind, data, variables, isChosen(RedisPart.GET_STALE)));
    }

    private void add(RedisRow row, RedisLoad.Generator generator) {
      loads.add(new RedisLoad(row, generator));
    }

    private void prepareCompetitor(RedisPart part, Subject competitor)
        throws IOException, InterruptedException {
      boolean waitAof = competitor == Subject.VALKEY;
      switch (part) {
        case SET ->
            loads.add(
                new RedisLoad(RedisRow.SET, competitor, commands.set(portOf(competitor), waitAof)));
        case HSET ->
            loads.add(
                new RedisLoad(
                    RedisRow.HSET, competitor, commands.hset(portOf(competitor), waitAof)));
        case MULTI ->
            loads.add(
                new RedisLoad(
                    RedisRow.MULTI, competitor, commands.multi(portOf(competitor), waitAof)));
        case PIPELINE ->
            loads.add(
                new RedisLoad(
                    RedisRow.PIPELINE,
                    competitor,
                    commands.pipelines(portOf(competitor), /* writes= */ true, waitAof)));
        case ZADD ->
            loads.add(
                new RedisLoad(
                    RedisRow.ZADD,
                    competitor,
                    commands.collection(
                        portOf(competitor), CollectionType.ZSET, members, waitAof)));
        case GET, GET_PIPELINE, GET_ALONE, GET_UNCACHED, GET_STALE ->
            prepareReads(part, competitor);
        case BULLMQ ->
            loads.add(
                new RedisLoad(
                    RedisRow.JOBS,
                    competitor,
                    BullMqLoad.start(testbed, List.of(portOf(competitor)), waitAof)));
        case STREAM -> {
          if (competitor == Subject.VALKEY) {
            loads.add(
                new RedisLoad(
                    RedisRow.STREAM,
                    competitor,
                    StreamQueueLoad.prepare(portOf(competitor), /* waitAof= */ true, 0)));
          }
        }
        default -> {} // The other parts are not compared with other systems.
      }
    }

    private int portOf(Subject competitor) throws IOException, InterruptedException {
      return portOf(kindOf(competitor), competitor == Subject.VALKEY ? valkey : kvrocks);
    }

    private static Kind kindOf(Subject subject) {
      return switch (subject) {
        case VALKEY -> Kind.VALKEY;
        case KVROCKS -> Kind.KVROCKS;
        default -> Kind.SECOND_BALANCER;
      };
    }

    private List<Integer> bothBalancers() throws IOException, InterruptedException {
      return List.of(port, extraBalancerPort(Kind.SECOND_BALANCER, Map.of()));
    }

    private int portOf(Kind kind, ServerStarter starter) throws IOException, InterruptedException {
      Deployment servers = others.get(kind);
      if (servers == null) {
        servers = testbed.start(kind, starter);
        others.put(kind, servers);
      }
      return RedisServers.port(servers.address());
    }

    /**
     * Returns the process ids of a system's servers. Additional balancers count as Flotilla's
     * servers even while they have no load.
     */
    private List<Long> pids(Subject subject) {
      List<Long> pids = new ArrayList<>(subject == Subject.FLOTILLA ? cluster.pids() : List.of());
      Deployment extra = others.get(kindOf(subject));
      Deployment small = subject == Subject.FLOTILLA ? others.get(Kind.SMALL_BALANCER) : null;
      Stream.of(extra, small)
          .filter(Objects::nonNull)
          .forEach(servers -> pids.addAll(servers.pids()));
      return pids;
    }

    /** Measures the servers' CPU cost of clients that wait in BLPOP or XREADGROUP. */
    private void measureBlocked(RedisRow row) throws InterruptedException {
      double seconds = IDLE_DURATION_FACTOR * timing.seconds;
      boolean onStreams = row == RedisRow.BLOCKED_CONSUMERS;
      loads.attempt(
          RunLog.label(row),
          () ->
              runner.runRounds(
                  timing.rounds,
                  round ->
                      store(
                          row,
                          round,
                          Subject.FLOTILLA,
                          queues.measureBlockedCpu(cluster.pids(), seconds, onStreams))));
    }

    private void measureFailovers() throws IOException, InterruptedException {
      LostWrites flotilla = new LostWrites(testbed, cluster, port);
      for (RedisRow fault : List.of(RedisRow.KILL, RedisRow.STALL)) {
        loads.attempt(
            RunLog.label(fault),
            () -> store(fault, 1, Subject.FLOTILLA, flotilla.measureFlotilla(fault)));
      }
      for (RedisRow fault : List.of(RedisRow.KILL, RedisRow.STALL)) {
        if (installed.contains(VALKEY)) {
          loads.attempt(RunLog.label(fault) + " on valkey", () -> measureValkeyFailover(fault));
        }
      }
    }

    private void measureValkeyFailover(RedisRow fault) throws IOException, InterruptedException {
      testbed.discardAllExcept(Set.of());
      Reading reading = LostWrites.measureValkey(fault, testbed.start(Kind.VALKEY, valkey));
      store(fault, 1, Subject.VALKEY, reading);
    }

    private void store(RedisRow row, int round, Subject subject, Reading reading)
        throws IOException {
      runner.add(row.experiment, round, subject, row.title, reading);
    }
  }
}
