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

/**
 * A balancer and a Java client of release 0.5 read while large transactions raise the version of
 * all keys. Half a transaction would show as an older version after a newer one.
 */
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
