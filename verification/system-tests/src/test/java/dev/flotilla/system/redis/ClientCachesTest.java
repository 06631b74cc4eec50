package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.connect.Readiness;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.testing.FreePorts;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.support.caching.CacheAccessor;
import io.lettuce.core.support.caching.CacheFrontend;
import io.lettuce.core.support.caching.ClientSideCaching;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The client-side caches of real libraries at one balancer, with a writer at another. */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClientCachesTest {

  @TempDir private static Path temp;
  private static final Deque<AutoCloseable> open = new ArrayDeque<>();

  /** The last node hosts the only replica of the second group. */
  private static final List<NodeInstance> nodes = new ArrayList<>();

  private static int port;

  private final Map<String, String> copies = new ConcurrentHashMap<>();
  private RedisClient client;
  private RedisCommands<String, String> writer;
  private CacheFrontend<String, String> cache;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    port = FreePorts.base();
    ClusterBuilder builder =
        ClusterBuilder.in(temp)
            .group("g1", "n1")
            .group("g2", "n3")
            .balancer("redis: '127.0.0.1:" + port + "'", "event-loops: 2")
            .with("placement: {paused: true}");
    ClusterConfig config = builder.write();
    NodeResources shared = NodeResources.create(config, config.nodes());
    open.push(shared::close);
    open.push(() -> {
      for (NodeInstance node : nodes) {
        node.shutdown(1_000);
      }
    });
    FatalHandler fail =
        (_, reason, cause) -> {
          throw new AssertionError(reason, cause);
        };
    for (ClusterConfig.Node node : config.nodes()) {
      nodes.add(new NodeInstance(config, node, shared, false, fail));
    }
    List<String> second =
        List.of("balancer.redis=127.0.0.1:" + (port + 1), "balancer.http=127.0.0.1:" + (port + 2));
    for (ClusterConfig each :
        List.of(config, ClusterYaml.read(builder.file(), Overrides.of(second, Map.of())))) {
      open.push(BalancerInstance.start(each, BalancerInstance.DashboardOptions.NONE, null));
      assertThat(Readiness.await(each, RedisCluster.PATIENCE, () -> false, _ -> {}).missing())
          .isEmpty();
    }
  }

  @AfterAll
  static void stop() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  @BeforeEach
  void connect() {
    client = RedisClient.create("redis://127.0.0.1:" + port);
    writer = client.connect(RedisURI.create("127.0.0.1", port + 1)).sync();
    cache =
        ClientSideCaching.enable(
            CacheAccessor.forMap(copies), client.connect(), TrackingArgs.Builder.enabled());
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  private static ConditionFactory patiently() {
    return Awaitility.await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(30));
  }

  @Test
  void nodeRedisFollowsEachKindOfChange() {
    assertThat(HostTools.run(RedisLibraries.node("cache.cjs", port, port + 1)).lines())
        .containsExactly(
            "cached, then 1",
            "cached, then 12",
            "cached, then null",
            "cached, then a",
            "cached, then b",
            "cached, then null");
  }

  @Test
  void lettuceFollowsEachKindOfChange() {
    List<Consumer<String>> changes =
        List.of(
            writer::incr,
            writer::del,
            key -> writer.pexpire(key, 1),
            key -> writer.rename(key, "elsewhere"),
            _ -> writer.flushall());
    for (int i = 0; i < changes.size(); i++) {
      String key = "java:" + i;
      writer.set(key, "0");
      assertThat(cache.get(key)).isEqualTo("0");
      assertThat(copies).containsKey(key);
      changes.get(i).accept(key);
      patiently().until(copies::isEmpty);
    }
  }

  /**
   * Lettuce reads a key right after writing it, and caches the value only after the reply. It would
   * miss an invalidation for that write, and then receive no later one.
   */
  @Test
  void lettuceFollowsTheKeysThatItHasLoaded() {
    Map<String, String> changed = new HashMap<>();
    for (int i = 0; i < 200; i++) {
      assertThat(cache.get("loaded:" + i, () -> "old")).isEqualTo("old");
      changed.put("loaded:" + i, "new");
    }
    writer.mset(changed);
    patiently().untilAsserted(() -> assertThat(copies).isEmpty());
  }

  /**
   * Lettuce ignores the message that invalidates all keys. This test stops a node, so it runs last.
   */
  @Test
  @Order(Integer.MAX_VALUE)
  void lettuceDropsItsCopiesWhenAGroupIsSilent() throws IOException {
    writer.set("silence", "0");
    cache.get("silence");
    assertThat(copies).containsKey("silence");
    List<String> keys = IntStream.range(0, 20).mapToObj(i -> "outage:" + i).toList();
    keys.forEach(key -> writer.set(key, "0"));

    nodes.removeLast().shutdown(10_000);

    patiently().untilAsserted(() -> assertThat(copies).isEmpty());
    // No change would be reported for what it caches now, so that must not stay either.
    int served = 0;
    for (int i = 0; i < keys.size() && served < 5; i++) {
      try {
        assertThat(cache.get(keys.get(i))).isEqualTo("0");
        served++;
      } catch (RedisCommandExecutionException inTheSilentGroup) {
        assertThat(inTheSilentGroup).hasMessageMatching("(TRYAGAIN|LOADING).*");
      }
    }
    assertThat(served).isPositive();
    patiently().untilAsserted(() -> assertThat(copies).isEmpty());
  }
}
