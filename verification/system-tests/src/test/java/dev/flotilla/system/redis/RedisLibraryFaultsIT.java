package dev.flotilla.system.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real client libraries with default settings survive each fault: none exits, every subscriber
 * resumes receiving messages, and no reply causes a library to repeat or reorder a command that has
 * taken effect. {@link StoppedRedisIT} is the control experiment.
 */
final class RedisLibraryFaultsIT {
  static final Duration OUTAGE = Duration.ofSeconds(20);
  private static final Duration LIMITED = Duration.ofSeconds(6);
  private static final int NO_LIMIT = 0;
  private static final int LOW_RATE = 30;
  private static final int TINY_RATE = 1;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static ProcessCluster cluster;
  private static FaultedLibraries libraries;

  @BeforeAll
  static void start() throws IOException, NoSuchAlgorithmException {
    limitRate(NO_LIMIT);
    cluster =
        RedisCluster.describe(temp, 3).redisPort().balancer("access: access.yaml").processes();
    cluster.startAndAwait(cluster::awaitHealthy);
    cluster.endBootstrap();
    int port = cluster.config().balancer().redis().listen().port();
    libraries = new FaultedLibraries(temp.resolve("libraries"), port);
    RedisCluster.assertEventLoops(libraries.call("INFO server"));
  }

  @AfterAll
  static void stop() {
    if (libraries != null) {
      libraries.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void letEverythingWork() throws IOException {
    cluster.processes().stream()
        .filter(process -> !process.isAlive())
        .forEach(ServerProcess::start);
    cluster.awaitHealthy();
    libraries.start();
  }

  @Test
  void aLeaderIsKilled() throws IOException {
    cluster.node(cluster.awaitLeaderOf("g1")).kill();

    assertThat(libraries.harm()).isEmpty();
  }

  @Test
  void allNodesHangWhileTheSubscribersConnectAgain() throws IOException, InterruptedException {
    cluster.nodes().forEach(node -> node.signal("STOP"));
    try {
      Thread.sleep(OUTAGE.dividedBy(4));
      disconnectSubscribers();
      Thread.sleep(OUTAGE.minus(OUTAGE.dividedBy(4)));
      // The worst moment: a pipeline's first command is refused, and the others could still run.
      awaitAnother("go-redis refused pipeline", "go-redis unanswered pipeline");
    } finally {
      cluster.nodes().forEach(node -> node.signal("CONT"));
    }

    assertThat(libraries.harm()).isEmpty();
  }

  @Test
  void theBalancerRestarts() throws IOException {
    cluster.balancer().stop();
    cluster.balancer().start();

    assertThat(libraries.harm()).isEmpty();
  }

  @Test
  void aRateLimitRefusesPartsOfPipelinesAndThenNearlyEverything() throws Exception {
    try {
      limitRate(LOW_RATE);
      awaitAnother("lettuce failed pipeline");
      Thread.sleep(LIMITED);
      limitRate(TINY_RATE);
      Thread.sleep(LIMITED.dividedBy(2));
      disconnectSubscribers();
      Thread.sleep(LIMITED.dividedBy(2));
    } finally {
      limitRate(NO_LIMIT);
    }

    assertThat(libraries.harm()).isEmpty();
  }

  private static void disconnectSubscribers() throws IOException {
    assertThat(libraries.call("CLIENT KILL TYPE pubsub")).matches(":[1-9]\\d*");
  }

  /** Waits for a new output line with one of these prefixes. */
  private static void awaitAnother(String... starts) {
    long before = count(starts);
    Awaitility.await(String.join(" or ", starts))
        .atMost(RedisCluster.PATIENCE)
        .until(() -> count(starts) > before);
  }

  private static long count(String... starts) {
    return Arrays.stream(starts).mapToLong(libraries::count).sum();
  }

  /** Gives each library a separate user, limited to {@code rate} operations per second. */
  private static void limitRate(int rate) throws IOException, NoSuchAlgorithmException {
    StringBuilder file =
        new StringBuilder(
            "roles: [{name: all, level: operate, read: [''], write: ['']}]\nusers:\n");
    for (String name : FaultedLibraries.CALLERS) {
      file.append(user(name, rate));
    }
    for (String name : FaultedLibraries.UNLIMITED) {
      file.append(user(name, NO_LIMIT));
    }
    Path next = Files.writeString(temp.resolve("access.next"), file);
    Files.move(next, temp.resolve("access.yaml"), StandardCopyOption.ATOMIC_MOVE);
  }

  private static String user(String name, int rate) throws NoSuchAlgorithmException {
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.getBytes(UTF_8));
    String limit = rate == NO_LIMIT ? "" : ", operations-per-second: " + rate;
    return "  - {name: %s, roles: [all], tokens: ['sha256:%s']%s}\n"
        .formatted(name, HexFormat.of().formatHex(hash), limit);
  }
}
