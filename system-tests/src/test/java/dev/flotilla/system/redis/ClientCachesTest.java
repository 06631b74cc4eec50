package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import io.lettuce.core.RedisClient;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.support.caching.CacheAccessor;
import io.lettuce.core.support.caching.CacheFrontend;
import io.lettuce.core.support.caching.ClientSideCaching;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client-side caches of real libraries. */
@Tag("slow")
class ClientCachesTest {

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static int port;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    port = FreePorts.base();
    cluster =
        ClusterBuilder.in(temp)
            .nodes(1)
            .group("g1", "n1")
            .group("g2", "n1")
            .balancer("redis: '127.0.0.1:" + port + "'", "event-loops: 2")
            .inThisJvm();
    cluster.awaitReady();
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void nodeRedis() {
    assertThat(HostTools.run(RedisLibraries.node("cache.cjs", port)).lines())
        .containsExactly("hits: 1", "value: 1", "value: 12", "value: null");
  }

  @Test
  void lettuce() {
    Map<String, String> copies = new ConcurrentHashMap<>();
    try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + port)) {
      RedisCommands<String, String> writer = client.connect().sync();
      writer.set("java", "0");
      CacheFrontend<String, String> cache =
          ClientSideCaching.enable(
              CacheAccessor.forMap(copies), client.connect(), TrackingArgs.Builder.enabled());
      assertThat(cache.get("java")).isEqualTo("0");
      assertThat(copies).containsEntry("java", "0");

      writer.incr("java");

      Awaitility.await().atMost(RedisCluster.PATIENCE).until(copies::isEmpty);
      assertThat(cache.get("java")).isEqualTo("1");
    }
  }
}
