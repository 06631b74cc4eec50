package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.connect.Readiness;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Three nodes and two balancers in this JVM, and clients that count their operations. Only n1 hosts
 * g1 and the metadata group, so g2 can lose its majority without affecting them.
 */
final class LoadedCluster implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Sends some operations, and returns how many. */
  interface Round {
    int run() throws Exception;
  }

  private record Counted(long atNanos, int operations) {}

  /** A client that repeats a round until it is closed. */
  static final class Sender implements AutoCloseable {
    private final Queue<Counted> rounds = new ConcurrentLinkedQueue<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledFuture<?> repeats;

    Sender(int pauseMillis, Round round) {
      Runnable counted =
          () -> {
            try {
              int operations = round.run();
              rounds.add(new Counted(System.nanoTime(), operations));
            } catch (Exception e) {
              throw new IllegalStateException(e);
            }
          };
      repeats = thread.scheduleWithFixedDelay(counted, 0, pauseMillis, TimeUnit.MILLISECONDS);
    }

    /** Returns the operations per second over the last ten seconds. */
    double perSecond() {
      if (repeats.state() == Future.State.FAILED) {
        throw new IllegalStateException("a client has ended", repeats.exceptionNow());
      }
      long now = System.nanoTime();
      rounds.removeIf(round -> now - round.atNanos > WINDOW_NANOS);
      return rounds.stream().mapToInt(Counted::operations).sum() * 1e9 / WINDOW_NANOS;
    }

    @Override
    public void close() {
      thread.close();
    }
  }

  private final ClusterConfig config;
  private final List<ClusterConfig> ofBalancers;
  private final NodeResources shared;
  private final Map<String, NodeInstance> nodes = new HashMap<>();
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final int redisPort = FreePorts.base();

  LoadedCluster(Path directory) throws IOException, InterruptedException {
    ClusterBuilder builder =
        ClusterBuilder.in(directory)
            .group("g1", "n1")
            .group("g2", "n1, n2, n3")
            .balancer("redis: '127.0.0.1:" + redisPort + "'")
            .with("placement: {paused: true}");
    config = builder.write();
    List<String> second =
        List.of(
            "balancer.redis=127.0.0.1:" + (redisPort + 1),
            "balancer.http=127.0.0.1:" + (redisPort + 2));
    ofBalancers = List.of(config, ClusterYaml.read(builder.file(), Overrides.of(second, Map.of())));
    shared = NodeResources.create(config, config.nodes());
    for (ClusterConfig.Node node : config.nodes()) {
      FatalHandler fail =
          (_, reason, cause) -> {
            throw new AssertionError(reason, cause);
          };
      nodes.put(node.name(), new NodeInstance(config, node, shared, false, fail));
    }
    for (ClusterConfig each : ofBalancers) {
      open.push(BalancerInstance.start(each, BalancerInstance.DashboardOptions.NONE, null));
    }
    for (ClusterConfig each : ofBalancers) {
      assertThat(Readiness.await(each, PATIENCE, () -> false, _ -> {}).missing()).isEmpty();
    }
  }

  String url(int balancer) {
    return "http://" + ofBalancers.get(balancer).balancer().advertise();
  }

  HttpApi http(int balancer) {
    return new HttpApi(URI.create(url(balancer)), PATIENCE);
  }

  RespSocket redis(int balancer) throws IOException {
    RespSocket socket = new RespSocket(new Socket(), redisPort + balancer);
    open.push(socket);
    return socket;
  }

  /** Sends a pipeline again and again, whatever the replies are. */
  Sender pipelines(int balancer, int pauseMillis, Supplier<List<String>> commands)
      throws IOException {
    RespSocket socket = redis(balancer);
    return new Sender(
        pauseMillis,
        () -> {
          List<String> pipeline = commands.get();
          socket.write(String.join("", pipeline));
          for (int i = 0; i < pipeline.size(); i++) {
            assertThat(socket.read()).isNotEqualTo(RespSocket.CLOSED);
          }
          return pipeline.size();
        });
  }

  /** Returns a key of Redis database 0 that has the prefix and belongs to the group. */
  String keyIn(String group, String prefix) {
    return IntStream.range(0, 1_000)
        .mapToObj(i -> prefix + i)
        .filter(key ->
            http(0)
                .get("/api/locate" + HttpApi.query("key", "redis/0/" + key))
                .path("group")
                .asString()
                .equals(group))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Leaves an abandoned lock, like a transaction whose client has died. The cluster releases it
   * after a few seconds.
   */
  void lockInFirstGroup(String storedKey) {
    ByteString key = ByteString.copyFromUtf8(storedKey);
    Command.Builder prepare = Command.newBuilder();
    prepare
        .getPrepareBuilder()
        .setAttempt(
            Attempt.newBuilder()
                .setBallot(1)
                .setRandom(System.nanoTime())
                .setAnchorSlot(Slots.of(key)))
        .getPartBuilder()
        .addOpsBuilder()
        .setPut(Put.newBuilder().setKey(key));
    String address = config.nodes().getFirst().grpc().advertise().toString();
    try (NodeClient node =
        new NodeClient(address, NodeClient.Options.of(config.clusterId()), shared.network())) {
      Reply reply = node.command(1, prepare.build().toByteString(), 30_000).join();
      assertThat(reply.getOutcome()).as(reply.getMessage()).isEqualTo(Outcome.OUTCOME_APPLIED);
    }
  }

  void stop(String node) throws IOException {
    nodes.remove(node).shutdown(0);
  }

  @Override
  public void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
    for (NodeInstance node : nodes.values()) {
      node.shutdown(0);
    }
    shared.close();
  }
}
