package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.OperationSource;
import dev.flotilla.bench.protocol.RespProtocol;
import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Measures data loss in a failover: kills the leader while clients write new keys, and counts the
 * acknowledged writes that are missing afterwards. A {@link RedisRow} (a workload in the
 * benchmark's report) selects the fault; {@code STALL} suspends the followers before the kill. The
 * counts are attached as details (extra report columns) to a {@link Reading}, the result of one
 * run.
 */
final class LostWrites {
  private static final Duration DELAY_BEFORE_FAULT = Duration.ofSeconds(1);
  private static final Duration FOLLOWER_STALL = Duration.ofSeconds(2);

  /** Completes the failover and returns the port that then serves the data. */
  private interface Successor {
    int port() throws IOException, InterruptedException;
  }

  private final Testbed testbed;
  private final Deployment cluster;
  private final int port;

  /** The process ids of Flotilla's nodes by node name, updated when a killed node is restarted. */
  private final Map<String, Long> pids = new LinkedHashMap<>();

  private final List<JsonNode> nodes;
  private @Nullable JsonNode killed;

  LostWrites(Testbed testbed, Deployment cluster, int port) throws IOException {
    this.testbed = testbed;
    this.cluster = cluster;
    this.port = port;
    this.nodes = cluster.processList().path("nodes").valueStream().toList();
    nodes.forEach(node -> pids.put(name(node), node.path("pid").asLong()));
  }

  Reading measureFlotilla(RedisRow fault) throws IOException, InterruptedException {
    restartKilled();
    JsonNode leader = leader();
    killed = leader;
    long victim = pids.getOrDefault(name(leader), 0L);
    List<Long> followers = pids.values().stream().filter(pid -> pid != victim).toList();
    return countLostWrites(fault, cluster, port, victim, followers, () -> port);
  }

  /**
   * Measures Valkey, promoting the replica with the highest replication offset as Sentinel would.
   */
  static Reading measureValkey(RedisRow fault, Deployment valkey)
      throws IOException, InterruptedException {
    List<Integer> ports = valkey.servers.addresses().stream().map(RedisServers::port).toList();
    List<Long> pids = valkey.pids();
    return countLostWrites(
        fault,
        valkey,
        ports.getFirst(),
        pids.getFirst(),
        pids.subList(1, pids.size()),
        () -> {
          int best = lastOffset(ports.get(1)) >= lastOffset(ports.get(2)) ? 1 : 2;
          RedisServers.call(ports.get(best), "REPLICAOF", "NO", "ONE");
          return ports.get(best);
        });
  }

  /**
   * Returns the replica's final replication offset, after it has drained its socket and noticed
   * that the primary is gone.
   */
  private static long lastOffset(int replica) throws IOException, InterruptedException {
    Await.until(
        "a replica has lost its primary",
        RedisServers.TIMEOUT,
        () -> RedisServers.info(replica, "replication", "master_link_status").equals("down"));
    return Long.parseLong(RedisServers.info(replica, "replication", "master_repl_offset"));
  }

  private static Reading countLostWrites(
      RedisRow fault,
      Deployment system,
      int port,
      long leader,
      List<Long> followers,
      Successor successor)
      throws IOException, InterruptedException {
    NewKeys keys = new NewKeys("bench-" + fault.name() + "-");
    long startNanos = System.nanoTime();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      double maxSeconds = RedisServers.TIMEOUT.toSeconds();
      // Send single SETs, without pipelining, WAITAOF or a warm-up.
      Future<?> load =
          thread.submit(() ->
              CommandLoop.run(
                  List.of(port),
                  Scale.CLIENTS,
                  new RespProtocol(1, /* waitsForDisks= */ false),
                  (_, _) -> keys,
                  0,
                  maxSeconds));
      try {
        Await.until("a write succeeds", RedisServers.TIMEOUT, () -> keys.successes.get() > 0);
        Thread.sleep(DELAY_BEFORE_FAULT);
        if (fault == RedisRow.STALL) {
          system.signal("STOP", followers);
          Thread.sleep(FOLLOWER_STALL);
        }
        system.signal("KILL", List.of(leader));
      } finally {
        keys.stopped = true;
        system.signal("CONT", followers);
      }
      load.get();
    } catch (ExecutionException e) {
      throw new IOException("the writers have failed: " + e.getCause(), e);
    }
    return Reading.of(keys.successes.get(), startNanos, 0)
        .withDetail(RedisRow.ACKNOWLEDGED, keys.successes.get())
        .withDetail(RedisRow.LOST, keys.countMissing(successor.port()));
  }

  private JsonNode leader() throws IOException, InterruptedException {
    Await.until("a node leads g1", RedisServers.TIMEOUT, () -> findLeader() != null);
    JsonNode leader = findLeader();
    if (leader == null) {
      throw new IOException("no node leads g1");
    }
    return leader;
  }

  private @Nullable JsonNode findLeader() throws IOException, InterruptedException {
    for (JsonNode node : nodes) {
      JsonNode replica = LocalHttp.replicaStatus(node.path("http").asString());
      if (replica.path("state").asString("").equalsIgnoreCase("leader")) {
        return node;
      }
    }
    return null;
  }

  private void restartKilled() throws IOException, InterruptedException {
    JsonNode node = killed;
    if (node != null) {
      String name = name(node);
      Process process =
          cluster.processes.start(
              name,
              testbed.environment.flotilla("node", name, "--cluster=" + cluster.dataDirectory()),
              testbed.serverVariables());
      pids.put(name, process.pid());
      RedisServers.awaitReady(process, name, () -> LocalHttp.isReady(node.path("http").asString()));
    }
  }

  private static String name(JsonNode node) {
    return node.path("name").asString();
  }

  /**
   * Writes each key of the largest possible data set once, and remembers which writes were
   * acknowledged.
   */
  private static final class NewKeys implements OperationSource {
    final AtomicInteger successes = new AtomicInteger();
    volatile boolean stopped;

    private final Dataset data;
    private final SplittableRandom random = new SplittableRandom(1);
    private final int[] inFlight = new int[Scale.CLIENTS];
    private final BitSet acknowledged = new BitSet();
    private int next;

    NewKeys(String prefix) {
      data = new Dataset(prefix, Dataset.MAX_INITIAL_KEYS, Scale.VALUE_BYTES);
    }

    @Override
    public @Nullable LoadOperation next(int connection) {
      if (stopped || next == Dataset.MAX_INITIAL_KEYS) {
        return null;
      }
      inFlight[connection] = next;
      return data.set(next++, random);
    }

    /** Records the acknowledgement, and returns null because no follow-up operation is needed. */
    @Override
    public @Nullable LoadOperation onSuccess(int connection, CheckedAnswer answer) {
      acknowledged.set(inFlight[connection]);
      successes.incrementAndGet();
      return null;
    }

    long countMissing(int port) throws IOException, InterruptedException {
      int[] numbers = acknowledged.stream().toArray();
      try (BulkCommands bulk = new BulkCommands(port)) {
        List<String> found =
            bulk.sendChunked(
                List.of("EXISTS"),
                numbers.length,
                i -> List.of(BulkCommands.text(data.key(numbers[i]))));
        return numbers.length - found.stream().mapToLong(Long::parseLong).sum();
      }
    }
  }
}
