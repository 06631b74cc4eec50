package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Redis keys of every type, with one page or many, are as durable as other keys. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class RedisDataIT {
  private static final long EXPIRY_MILLIS = 4_102_444_800_000L;
  private static final int KEYS_OF_A_TYPE = 12;

  /**
   * A Redis data type.
   *
   * @param add the arguments of the script call that adds the i-th element
   * @param read the command that returns all elements, with K in place of the key
   */
  private record Type(String name, String add, String read) {}

  private static final List<Type> TYPES =
      List.of(
          new Type("string", "'append', KEYS[1], element", "GET K"),
          new Type("hash", "'hset', KEYS[1], element, i", "HGETALL K"),
          new Type("set", "'sadd', KEYS[1], element", "SMEMBERS K"),
          new Type("list", "'lpush', KEYS[1], element", "LRANGE K 0 -1"),
          new Type("zset", "'zadd', KEYS[1], i % 7, element", "ZRANGE K 0 -1 WITHSCORES"),
          new Type("stream", "'xadd', KEYS[1], i .. '-1', 'f', element", "XRANGE K - +"));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void typedKeysSurviveAKillAMoveAndARestoreIntoOtherGroups() throws Exception {
    String target = temp.resolve("backups").toString();
    Map<String, String> expected;
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp.resolve("old"), 1))) {
      add(cluster.port(0), 1);
      expected = read(cluster.port(0));

      // Balancers cache pages, so only a new one shows that the nodes have them.
      ServerProcess.killAll(cluster.processes());
      cluster.bringBack();
      assertSame(read(cluster.port(0)), expected);

      cluster.run("groups", "add", "g3", "--nodes", "n1");
      cluster.run("groups", "remove", "g1");
      assertSame(read(cluster.port(1)), expected);

      add(cluster.port(1), 1_001);
      expected = read(cluster.port(1));
      cluster.run("backup", "create", target);
    }

    int port = FreePorts.base();
    ClusterBuilder restored =
        ClusterBuilder.in(temp.resolve("new"))
            .nodes(1)
            .withoutBootstrap()
            .balancer("redis: '127.0.0.1:" + port + "'");
    IntStream.rangeClosed(1, 3).forEach(group -> restored.group("g" + group, "n1"));
    try (InJvmCluster cluster = restored.inThisJvm()) {
      CommandRun run = new CommandRun();
      assertThat(run.run("restore", target, "--open", "-c", restored.file().toString()))
          .as(() -> run.out() + run.err())
          .isZero();
      cluster.awaitReady();
      assertSame(read(port), expected);
      add(port, 2_001);
      assertThat(read(port).get("list:1")).startsWith("*3000 ");
    }
  }

  /** Every other key gets 1,000 elements and an expiry, and the rest two elements. */
  private static void add(int port, int first) throws IOException {
    try (RespSocket socket = new RespSocket(new Socket(), port)) {
      for (Type type : TYPES) {
        for (int i = 0; i < KEYS_OF_A_TYPE; i++) {
          String key = type.name + ":" + i;
          String script =
              "for i = %d, %d do local element = '\\0\\255 element ' .. i redis.call(%s) end"
                  .formatted(first, first + (i % 2 == 0 ? 1 : 999), type.add);
          assertThat(call(socket, "EVAL", script, "1", key)).as(key).isEqualTo("$-1");
          if (i % 2 == 1) {
            assertThat(socket.call("PEXPIREAT " + key + " " + EXPIRY_MILLIS)).isEqualTo(":1");
          }
        }
      }
    }
  }

  /** Checks each key's type and expiry, and returns its elements. */
  private static Map<String, String> read(int port) throws IOException {
    Map<String, String> all = new TreeMap<>();
    try (RespSocket socket = new RespSocket(new Socket(), port)) {
      for (Type type : TYPES) {
        for (int i = 0; i < KEYS_OF_A_TYPE; i++) {
          String key = type.name + ":" + i;
          assertThat(socket.call("TYPE " + key)).as(key).isEqualTo("+" + type.name);
          assertThat(socket.call("PEXPIRETIME " + key))
              .as(key)
              .isEqualTo(":" + (i % 2 == 0 ? -1 : EXPIRY_MILLIS));
          all.put(key, socket.call(type.read.replace(" K", " " + key)));
          assertThat(all.get(key)).as(key).contains("\0\377 element 2");
        }
      }
      assertThat(socket.call("DBSIZE")).isEqualTo(":" + all.size());
    }
    return all;
  }

  private static void assertSame(Map<String, String> found, Map<String, String> expected) {
    assertThat(expected.keySet())
        .filteredOn(key -> !expected.get(key).equals(found.get(key)))
        .as("keys that differ")
        .isEmpty();
  }
}
