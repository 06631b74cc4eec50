package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.Release;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Balancers and Java clients of earlier releases read beside writes that they do not know. */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class EarlierReadersIT {
  private static final int VERSIONS = 4;

  /**
   * The distance between sampled keys. The sample is small so that the balancer's cache gets hits.
   */
  private static final int STRIDE = 199;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private int newestSeen;

  @Test
  void neitherSeesAFlushedKeyOrAPartOfAValue() throws Exception {
    Release earlier = Release.ofFormat7();
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 1), stopped -> stopped.balancer().start(earlier));
        RespSocket reader = cluster.connect(0);
        RespSocket writer = cluster.connectForLargeCommands(1)) {
      assertThat(reader.call("INFO server")).contains("flotilla_version:0.6");
      String value = NewForms.LARGEST + NewForms.largest(2);
      NewForms.succeed(writer, "SET", "string", value);
      NewForms.succeed(writer, "HSET", "hash", "f", value);
      NewForms.succeed(writer, "RPUSH", "list", value);
      NewForms.succeed(writer, "XADD", "stream", "1", "f", value);
      String commands =
          "GET string|MGET string|STRLEN string|GETRANGE string 0 9|APPEND string x|GETDEL string"
              + "|SETBIT string 0 1|DUMP string|RENAME string b|HGET hash f|HDEL hash f"
              + "|COPY hash b|LPOP list|LTRIM list 1 0|XRANGE stream - +|XDEL stream 1";
      for (String command : commands.split("\\|", -1)) {
        assertThat(reader.call(command)).as(command).startsWith("-");
      }
      for (String key : List.of("string", "hash", "list", "stream")) {
        assertThat(reader.call("EXPIRE " + key + " 9000")).isEqualTo(":1");
      }
      for (String read :
          List.of("GET string", "HGET hash f", "LINDEX list 0", "XRANGE stream - +")) {
        assertThat(writer.call(read).endsWith(value)).as(read).isTrue();
      }

      assertThat(LargeMset.start(writer, 0).get()).isEqualTo("+OK");
      String[] program =
          RedisLibraries.javaWith(
              earlier.classPath(), "FlushReader.java", cluster.grpcAddress(1), cluster.port(1));
      Release.Ran client = Release.run(new ProcessBuilder(program), RedisCluster.PATIENCE);
      assertThat(client.exitCode()).as(client.output()).isZero();

      assertThat(LargeMset.start(writer, 0).get()).isEqualTo("+OK");
      long hits = cluster.cachedKeys(0, "hit");
      Awaitility.await()
          .atMost(RedisCluster.PATIENCE)
          .until(() -> readSample(reader) && cluster.cachedKeys(0, "hit") > hits);
      assertThat(writer.call("FLUSHDB")).isEqualTo("+OK");
      assertThat(reader.call("DBSIZE")).isEqualTo(":0");
      assertThat(reader.call("KEYS *")).isEqualTo("*0");
      for (int key = 0; key < LargeMset.KEYS; key += STRIDE) {
        assertThat(reader.call("GET k" + key)).isEqualTo("$-1");
      }
    }
  }

  /** Each transaction raises the version of all keys, so half of one would show an older one. */
  @Test
  void neitherSeesHalfOfALargeTransaction() throws Exception {
    Release earlier = Release.ofFormat6();
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 1), stopped -> stopped.balancer().start(earlier));
        RespSocket reader = cluster.connect(0);
        RespSocket writer = cluster.connectForLargeCommands(1);
        LibraryProgram client =
            new LibraryProgram(
                temp,
                "client",
                List.of(),
                RedisLibraries.javaWith(
                    earlier.classPath(),
                    "VersionReader.java",
                    cluster.grpcAddress(1),
                    LargeMset.KEYS,
                    STRIDE))) {
      assertThat(reader.call("INFO server")).contains("flotilla_version:0.5");
      assertThat(LargeMset.start(writer, 0).get()).isEqualTo("+OK");
      client.start();
      awaitVersion(client, 0);

      for (int version = 1; version <= VERSIONS; version++) {
        FutureTask<String> reply = LargeMset.start(writer, version);
        while (!reply.isDone()) {
          readSample(reader);
        }
        assertThat(reply.get()).isEqualTo("+OK");
        newestSeen = version;
        Awaitility.await().atMost(RedisCluster.PATIENCE).until(() -> readSample(reader));
        awaitVersion(client, version);
      }
      assertThat(cluster.cachedKeys(0, "hit")).isPositive();
      cluster.awaitNoTransactions();
    }
  }

  /** Reads the keys one by one and then together. Returns false if a read timed out on a lock. */
  private boolean readSample(RespSocket socket) throws IOException {
    int[] keys = IntStream.iterate(0, key -> key < LargeMset.KEYS, key -> key + STRIDE).toArray();
    for (int key : keys) {
      if (!read(socket, key)) {
        return false;
      }
    }
    return read(socket, keys);
  }

  private boolean read(RespSocket socket, int... keys) throws IOException {
    String reply = LargeMset.mget(socket, IntStream.of(keys));
    if (reply.startsWith("-TRYAGAIN")) {
      return false;
    }
    List<Integer> versions = LargeMset.versionsIn(reply);
    assertThat(versions).hasSize(1);
    assertThat(versions.getFirst()).isGreaterThanOrEqualTo(newestSeen);
    newestSeen = versions.getFirst();
    return true;
  }

  private static void awaitVersion(LibraryProgram client, int version) {
    Awaitility.await("the client has read version " + version)
        .atMost(RedisCluster.PATIENCE)
        .until(() -> !client.isAlive() || client.lines().anyMatch(("read " + version)::equals));
    assertThat(client.isAlive()).as(client::lastWords).isTrue();
  }
}
