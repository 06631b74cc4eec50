package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.TwoBalancerCluster;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Nodes that all have the groups g1 and g2, and two balancers with a Redis port each. */
final class RedisCluster extends TwoBalancerCluster {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  /** The default on two cores is one event loop, which would hide the races of a larger server. */
  private static final int EVENT_LOOPS = 4;

  private final List<Integer> ports;

  private RedisCluster(ClusterBuilder builder, List<Integer> ports) throws IOException {
    super(
        builder.balancer("redis: '127.0.0.1:" + ports.getFirst() + "'"),
        "--set",
        "balancer.redis=127.0.0.1:" + ports.getLast(),
        "--set",
        "balancer.event-loops=" + EVENT_LOOPS);
    this.ports = ports;
  }

  static ClusterBuilder describe(Path directory, int nodes) {

    String members =
        IntStream.rangeClosed(1, nodes).mapToObj(id -> "n" + id).collect(Collectors.joining(", "));
    return ClusterBuilder.in(directory)
        .nodes(nodes)
        .group("g1", members)
        .group("g2", members)
        // Faults target a group's leader, so the planner must not move leadership.
        .with("placement: {paused: true}")
        .balancer("event-loops: " + EVENT_LOOPS);
  }

  static RedisCluster start(ClusterBuilder builder) throws IOException {
    return start(builder, _ -> {});
  }

  /**
   * Starts and bootstraps the cluster.
   *
   * @param first starts any processes that need different environment variables or another release
   */
  static RedisCluster start(ClusterBuilder builder, Consumer<RedisCluster> first)
      throws IOException {
    int port = FreePorts.base();
    RedisCluster cluster = new RedisCluster(builder, List.of(port, port + 1));
    first.accept(cluster);
    cluster.found();
    return cluster;
  }

  @Override
  public void startAll() {
    processes().stream().filter(process -> !process.isAlive()).forEach(ServerProcess::start);
  }

  /** Returns {@code flotilla_cache_keys_total} of balancer 0 or 1 for the given result label. */
  long cachedKeys(int balancer, String result) {
    String metrics =
        Awaitility.await("the metrics")
            .atMost(PATIENCE)
            .until(
                () -> admin().page(balancerAddresses().get(balancer), "/metrics"),
                Optional::isPresent)
            .orElseThrow();
    return cachedKeys(metrics, result);
  }

  static long cachedKeys(String metrics, String result) {
    String series = "flotilla_cache_keys_total{result=\"" + result + "\"} ";
    String line = metrics.lines().filter(it -> it.startsWith(series)).findFirst().orElseThrow();
    return (long) Double.parseDouble(line.substring(series.length()));
  }

  /** The Redis port of balancer 0 or 1. */
  int port(int balancer) {
    return ports.get(balancer);
  }

  RespSocket connect(int balancer) throws IOException {
    return new RespSocket(new Socket(), port(balancer));
  }

  /** A connection that waits minutes for a reply. */
  RespSocket connectForLargeCommands(int balancer) throws IOException {
    RespSocket connection = connect(balancer);
    connection.socket().setSoTimeout((int) PATIENCE.multipliedBy(3).toMillis());
    return connection;
  }

  /** Checks that both balancers run the configured number of event loops. */
  void assertEventLoops() throws IOException {
    for (int port : ports) {
      assertEventLoops(port);
    }
  }

  static void assertEventLoops(int port) throws IOException {
    try (RespSocket socket = new RespSocket(new Socket(), port)) {
      assertEventLoops(socket.call("INFO server"));
    }
  }

  static void assertEventLoops(String serverInfo) {
    assertThat(serverInfo).containsPattern("flotilla_event_loops:" + EVENT_LOOPS + "\\b");
  }

  /**
   * Kills each group's leader and each balancer in turn, and then adds a group. {@code
   * -Dflotilla.redis.rounds=N} repeats the kills.
   *
   * @param awaitProgress runs between the faults, while both balancers serve
   */
  void suffer(Runnable awaitProgress) throws IOException {
    awaitProgress.run();
    for (int i = 0; i < 2 * Integer.getInteger("flotilla.redis.rounds", 1); i++) {
      node(awaitLeaderOf("g" + (1 + i % 2))).kill();
      awaitProgress.run();
      balancers().get(i % 2).kill();
      bringBack();
      awaitProgress.run();
    }
    assertEventLoops();
    run("groups", "add", "g3");
    awaitProgress.run();
  }
}
