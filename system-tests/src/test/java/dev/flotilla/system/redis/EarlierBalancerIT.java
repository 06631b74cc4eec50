package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.NewForms.LARGEST;
import static dev.flotilla.system.redis.NewForms.succeed;
import static dev.flotilla.system.redis.RedisCallers.call;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a cluster of release 0.4 except for one balancer, and tests that balancer against data
 * in newer formats ({@link NewForms}).
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class EarlierBalancerIT {
  /** K is a stream with consumer groups. */
  private static final List<String> REFUSED =
      List.of(
          "XADD K * f v",
          "XADD K MAXLEN 0 * f v",
          "XTRIM K MAXLEN 0",
          "XTRIM K MAXLEN 1",
          "XDEL K 2-1",
          "XSETID K 9999-0",
          "XLEN K",
          "XRANGE K - +",
          "XREAD STREAMS K 0",
          "XINFO STREAM K",
          "RENAME K other",
          "COPY K other",
          "MOVE K 1",
          "EVAL return(redis.call('xtrim',KEYS[1],'maxlen',0)) 1 K");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void itRefusesWhatItDoesNotKnowAndErasesNothing() throws Exception {
    try (RedisCluster cluster =
        RedisCluster.start(
            RedisCluster.describe(temp, 1, Release.ofFormat5()),
            stopped -> stopped.balancers().getLast().start(Release.THIS))) {
      upgradeAndRaiseTheLimit(cluster);
      NewForms.write(cluster.port(1));
      Map<String, String> expected = NewForms.read(cluster.port(1));

      try (RespSocket earlier = cluster.connect(0)) {
        assertThat(earlier.call("INFO server")).contains("flotilla_version:0.4");
        meetTheForms(earlier, expected);
      }

      // Balancers cache pages, so only a new one shows that the nodes still have them.
      ServerProcess.killAll(List.of(cluster.balancers().getLast()));
      cluster.bringBack();
      NewForms.assertSame(cluster.port(1), expected);

      try (RespSocket earlier = cluster.connect(0);
          RespSocket current = cluster.connect(1)) {
        succeed(earlier, "FLUSHALL");
        assertThat(current.call("FCALL price 0")).isEqualTo(":42");
      }
      NewForms.assertMessagesArrive(cluster.port(1));
    }
  }

  private static void upgradeAndRaiseTheLimit(RedisCluster cluster) throws Exception {
    cluster.node(1).stop();
    cluster.node(1).start(Release.THIS);
    cluster.awaitHealthy();
    String current = "http://" + cluster.balancerAddresses().getLast();
    CommandRun early = new CommandRun();
    assertThat(early.run("limits", "raise", "-c", current)).isOne();
    assertThat(early.err()).contains("flotilla upgrade finalize");

    assertThat(cluster.run("upgrade", "finalize", "--force")).contains("Finalized");
    try (RespSocket socket = cluster.connect(1)) {
      await()
          .atMost(RedisCluster.PATIENCE)
          .until(() -> socket.call("FUNCTION FLUSH"), "+OK"::equals);
      assertThat(call(socket, "SET", "string", LARGEST)).contains("limits.value-bytes is 1048576");
    }
    CommandRun raise = new CommandRun();
    assertThat(raise.run("limits", "raise", "-c", current)).as(raise::err).isZero();
  }

  private static void meetTheForms(RespSocket earlier, Map<String, String> expected)
      throws IOException {
    await().atMost(RedisCluster.PATIENCE).until(() -> earlier.call("SCRIPT FLUSH"), "+OK"::equals);
    for (String stream : NewForms.STREAMS) {
      for (String command : REFUSED) {
        String line = command.replace(" K", " " + stream);
        assertThat(earlier.call(line)).as(line).startsWith("-ERR").contains("a later release");
      }
      // These commands do not need to decode the stream, and must preserve its pages.
      assertThat(earlier.call("EXPIRE " + stream + " 100000")).isEqualTo(":1");
      assertThat(earlier.call("PERSIST " + stream)).isEqualTo(":1");
    }
    for (String line :
        List.of(
            "PFADD dense x",
            "FCALL price 0",
            "SPUBLISH news x",
            "APPEND string x",
            "RENAME hash other")) {
      assertThat(earlier.call(line)).as(line).startsWith("-ERR");
    }
    for (String read :
        List.of(
            "MGET sparse dense",
            "GET string",
            "HMGET hash one small other",
            "XRANGE entry - +",
            "DBSIZE")) {
      assertThat(earlier.call(read).equals(expected.get(read))).as(read).isTrue();
    }
  }
}
