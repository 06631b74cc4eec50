package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A balancer of the previous release and one of this release share a {@link ListHistory}, while the
 * nodes are upgraded, and after finalizing.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class MixedBalancersIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void theHistoryIsStrictlySerializable(TestReporter figures) throws Exception {
    int stalePort = FreePorts.base();
    Map<String, String> settings =
        Map.of("FLOTILLA_BALANCER_REDIS_STALE", "127.0.0.1:" + stalePort);
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 3).release(Release.previous()),
                stopped -> stopped.balancers().getLast().start(Release.THIS, settings));
        ListHistory lists = new ListHistory()) {
      try (RedisCallers callers = new RedisCallers(cluster)) {
        lists.startCallers(callers, cluster, 0);
        lists.startCallers(callers, cluster, 1);
        lists.startStaleCaller(callers, stalePort);
        callers.awaitProgress();

        upgrade(cluster, cluster.node(1));
        cluster.makeLeader("g1", 1, RedisCluster.PATIENCE);
        cluster.makeLeader("g2", 2, RedisCluster.PATIENCE);
        callers.awaitProgress();
        upgrade(cluster, cluster.node(2));
        upgrade(cluster, cluster.node(3));
        callers.awaitProgress();
        awaitHits(cluster, callers);

        assertThat(cluster.run("upgrade", "finalize", "--force")).contains("Finalized");
        awaitHits(cluster, callers);
        cluster.balancer().kill();
        cluster.bringBack();
        awaitHits(cluster, callers);
      }
      cluster.awaitNoTransactions();
      RedisCluster.assertEventLoops(cluster.port(1));
      try (RespSocket socket = cluster.connect(0)) {
        assertThat(socket.call("INFO server")).contains("flotilla_version:0.7");
        figures.publishEntry("history", lists.check(socket));
      }
    }
  }

  private static void upgrade(RedisCluster cluster, ServerProcess node) {
    node.stop();
    node.start(Release.THIS);
    cluster.awaitHealthy();
  }

  private static void awaitHits(RedisCluster cluster, RedisCallers callers) {
    long before = cluster.cachedKeys(1, "hit");
    Awaitility.await("hits")
        .atMost(RedisCluster.PATIENCE)
        .until(() -> cluster.cachedKeys(1, "hit") > before + 1_000);
    callers.awaitProgress();
  }
}
