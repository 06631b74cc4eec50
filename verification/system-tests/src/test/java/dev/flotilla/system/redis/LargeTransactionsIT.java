package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.cluster.GroupLocks;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Large transactions with real processes, which are killed or short of memory. */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class LargeTransactionsIT {
  private static final int HEAP_MIB = 128;
  private static final int LIST_MIB = 160;
  private static final int ELEMENTS_PER_MIB = 256;

  private enum Phase {
    UNDECIDED,
    COMMITTED
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  /** The version of the newest MSET that was sent. */
  private int version;

  @Test
  void killsInTheMiddleLeaveAllOrNothingAndNoLock() throws Exception {
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp, 3));
        RespSocket survivor = cluster.connectForLargeCommands(1)) {
      assertThat(LargeMset.start(survivor, version).get()).isEqualTo("+OK");

      // A balancer that survives finishes its command with the next leader.
      ServerProcess leader = cluster.node(cluster.awaitLeaderOf("g1"));
      FutureTask<String> reply = writeUntil(Phase.UNDECIDED, cluster, survivor);
      leader.kill();
      assertThat(reply.get()).isEqualTo("+OK");
      assertThat(storedVersion(survivor)).isEqualTo(version);
      cluster.bringBack();

      for (Phase phase : Phase.values()) {
        try (RespSocket victim = cluster.connectForLargeCommands(0)) {
          leader = cluster.node(cluster.awaitLeaderOf(phase == Phase.UNDECIDED ? "g1" : "g2"));
          reply = writeUntil(phase, cluster, victim);
          ServerProcess.killAll(List.of(cluster.balancer(), leader));
          boolean committed = reply.get().equals("+OK") || phase == Phase.COMMITTED;
          cluster.bringBack();
          cluster.awaitNoTransactions();
          assertThat(storedVersion(survivor))
              .as(phase.name())
              .isBetween(committed ? version : version - 1, version);
        }
      }
      assertThat(LargeMset.start(survivor, ++version).get()).isEqualTo("+OK");
      cluster.awaitNoTransactions();
      cluster.awaitEqualHashes();
    }
  }

  /** Repeats the MSET until the leaders are seen to hold its locks in this phase. */
  private FutureTask<String> writeUntil(Phase phase, RedisCluster cluster, RespSocket socket)
      throws Exception {
    for (int attempt = 0; attempt < 10; attempt++) {
      cluster.awaitNoTransactions();
      FutureTask<String> reply = LargeMset.start(socket, ++version);
      List<GroupLocks> groups =
          Awaitility.await(phase.name())
              .atMost(RedisCluster.PATIENCE)
              .pollInterval(Duration.ofMillis(10))
              .until(
                  () -> GroupLocks.listFrom(cluster.view(false)),
                  seen -> isIn(phase, seen) || (seen.isEmpty() && reply.isDone()));
      if (isIn(phase, groups)) {
        return reply;
      }
      assertThat(reply.get()).isEqualTo("+OK");
    }
    throw new AssertionError("no MSET was seen in the phase " + phase);
  }

  private static boolean isIn(Phase phase, List<GroupLocks> groups) {
    long locks = groups.stream().mapToLong(GroupLocks::locks).sum();
    boolean decided = groups.stream().anyMatch(group -> group.decisions() > 0);
    return switch (phase) {
      case UNDECIDED -> !decided && locks > LargeMset.KEYS / 2;
      case COMMITTED -> decided && locks > 0 && locks < LargeMset.KEYS;
    };
  }

  private static int storedVersion(RespSocket socket) throws IOException {
    Set<Integer> versions = new TreeSet<>();
    for (int first = 0; first < LargeMset.KEYS; first += 500) {
      versions.addAll(
          LargeMset.versionsIn(LargeMset.mget(socket, IntStream.range(first, first + 500))));
    }
    assertThat(versions).hasSize(1);
    return versions.iterator().next();
  }

  @Test
  void aListLargerThanTheHeapIsRenamedAndCopiedButNotSorted() throws Exception {
    Map<String, String> heap = Map.of("FLOTILLA_JAVA_OPTS", "-Xmx" + HEAP_MIB + "m");
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 1), stopped -> stopped.balancer().start(heap));
        RespSocket socket = cluster.connectForLargeCommands(0)) {
      for (int mib = 0; mib < LIST_MIB; mib++) {
        assertThat(socket.call("RPUSH built " + String.join(" ", elements(mib)))).startsWith(":");
      }

      assertThat(socket.call("RENAME built live")).isEqualTo("+OK");
      assertThat(socket.call("COPY live copy")).isEqualTo(":1");
      assertThat(socket.call("SORT live ALPHA STORE copy")).startsWith("-").contains("-Xmx");

      assertThat(socket.call("EXISTS built")).isEqualTo(":0");
      assertComplete(socket, "live");
      assertThat(socket.call("DEL live")).isEqualTo(":1");
      assertComplete(socket, "copy");
      cluster.awaitNoTransactions();
      assertRefusalIsVisible(cluster);
    }
  }

  private static List<String> elements(int mib) {
    return IntStream.range(0, ELEMENTS_PER_MIB)
        .mapToObj(i -> String.valueOf(10_000_000 + mib * ELEMENTS_PER_MIB + i).repeat(512))
        .toList();
  }

  private static void assertComplete(RespSocket socket, String key) throws IOException {
    assertThat(socket.call("LLEN " + key)).isEqualTo(":" + LIST_MIB * ELEMENTS_PER_MIB);
    for (int mib = 0; mib < LIST_MIB; mib++) {
      int first = mib * ELEMENTS_PER_MIB;
      assertThat(socket.call("LRANGE %s %s %s".formatted(key, first, first + ELEMENTS_PER_MIB - 1)))
          .withFailMessage("MiB %s of %s differs", mib, key)
          .endsWith(String.join(" $4096 ", elements(mib)));
    }
  }

  /** Checks the status from the nodes and from the balancer that did not reject the command. */
  private static void assertRefusalIsVisible(RedisCluster cluster) {
    for (String source :
        List.of(cluster.file().toString(), "http://" + cluster.balancerAddresses().getLast())) {
      for (String format : List.of("text", "json")) {
        Awaitility.await()
            .atMost(RedisCluster.PATIENCE)
            .untilAsserted(() -> {
              CommandRun status = new CommandRun();
              assertThat(status.run("status", "-c", source, "-o", format))
                  .as(status.err())
                  .isZero();
              assertThat(status.out()).contains("SORT on the key", "redis/0/live", "more memory");
            });
      }
    }
    assertThat(cluster.admin().page(cluster.balancerAddress(), "/metrics").orElseThrow())
        .contains(
            "flotilla_redis_limit_exceeded_total{limit=\"memory\"} 1.0",
            "flotilla_redis_large_transaction_duration_seconds_count{outcome=\"ok\"} 2");
  }
}
