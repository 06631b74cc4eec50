package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the key and memory statistics that INFO reports to exporters, on two groups in this JVM.
 */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class InfoTest {
  private static final long TEBIBYTE = 1L << 40;

  @TempDir private Path temp;
  private InJvmCluster cluster;
  private RespSocket redis;
  private Path file;

  /** Leaves one key in database 0 and ten with a TTL in database 10, which is selected. */
  private void start() throws Exception {
    ClusterBuilder builder =
        ClusterBuilder.in(temp).nodes(1).group("g1", "n1").group("g2", "n1").redisPort();
    ClusterConfig config = builder.write();
    file = builder.file();
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
    redis = new RespSocket(new Socket(), config.balancer().redis().listen().port());
    awaitReply("SET ready 1", "+OK");
    redis.call("SELECT 10");
    for (int i = 0; i < 10; i++) {
      awaitReply("SET " + i + " 0123456789 EX 6000", "+OK");
    }
  }

  @AfterEach
  void stop() throws IOException {
    if (redis != null) {
      redis.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private void awaitReply(String command, String... parts) {
    await()
        .atMost(RedisCluster.PATIENCE)
        .untilAsserted(() -> assertThat(redis.call(command)).contains(parts));
  }

  private void setQuota(String arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(("quota set " + arguments + " -c " + file).split(" ")))
        .as(run::err)
        .isZero();
  }

  @Test
  void eachDatabaseHasItsLine() throws Exception {
    start();
    redis.call("SET brief 1 PX 1");

    awaitReply(
        "INFO",
        "db0:keys=1,expires=0,avg_ttl=0\r",
        "db10:keys=10,expires=10,avg_ttl=5",
        "redis_version:7.4.0\r",
        "expired_keys:1\r");
    redis.call("MULTI");
    redis.call("INFO keyspace");
    assertThat(redis.call("EXEC")).contains("db10:keys=10,");
    redis.call("CONFIG RESETSTAT");
    assertThat(redis.call("INFO stats")).contains("expired_keys:0\r");
  }

  @Test
  void aMultiIsDescribedAsOfEachCommand() throws Exception {
    start();
    awaitReply("INFO keyspace", "db0:keys=1,", "db10:keys=10,");
    for (String command :
        ("MULTI;SET new 1;SET 0 again;INFO keyspace;CLIENT INFO;FLUSHDB;SELECT 3;SET a 1 EX 100;"
                + "INFO keyspace;SET b 1")
            .split(";")) {
      redis.call(command);
    }

    assertThat(redis.call("EXEC"))
        .containsSubsequence(
            "db0:keys=1,expires=0,avg_ttl=0\r\ndb10:keys=11,expires=9,",
            " flags=x db=10 ",
            " multi=9 ",
            "db0:keys=1,expires=0,avg_ttl=0\r\ndb3:keys=1,expires=1,")
        .containsOnlyOnce("db10:");
    assertThat(redis.call("CLIENT INFO")).contains(" flags=N db=3 ", " multi=-1 ");
  }

  @Test
  void memoryIsThatOfAQuotaOverTheWholeDatabase() throws Exception {
    start();
    setQuota("redis/0/part: --bytes 1000");
    setQuota("redis/10/ --bytes 100");

    awaitReply(
        "INFO memory",
        "used_memory:200\r",
        "used_memory_peak:200\r",
        "maxmemory:100\r",
        "flotilla_used_heap:");
    assertThat(redis.call("CONFIG GET maxmemory")).endsWith(" 100");
    assertThat(redis.call("CONFIG SET maxmemory 100")).isEqualTo("+OK");
    assertThat(redis.call("CONFIG SET maxmemory 0")).isEqualTo("+OK");
    setQuota("redis/10/ --bytes " + 64 * TEBIBYTE);
    awaitReply("INFO memory", "total_system_memory:" + 64 * TEBIBYTE);
    redis.call("SELECT 0");
    assertThat(redis.call("INFO memory")).contains("maxmemory:0\r");
  }
}
