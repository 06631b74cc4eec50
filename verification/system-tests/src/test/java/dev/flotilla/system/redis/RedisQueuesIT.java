package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.system.redis.RedisCallers.isFault;
import static dev.flotilla.system.redis.RedisCallers.lastNumber;
import static dev.flotilla.system.redis.RedisCallers.next;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Jobs, elements and messages go from each balancer to the other, while processes are killed and
 * slots move.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class RedisQueuesIT {
  /** Pushes only to an empty list, so that a second push cannot mask a lost wakeup. */
  private static final String PUSH_IF_EMPTY =
      "return redis.call('llen', KEYS[1]) == 0 and redis.call('rpush', KEYS[1], 1) or 0";

  /** The numbers have no gaps, whichever of these scripts take effect. */
  private static final String PUBLISH_NEXT =
      "return redis.call('publish', KEYS[1], redis.call('incr', KEYS[1]))";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void noJobIsLostNoWaiterSleepsAndNoMessageIsMissed(TestReporter figures) throws Exception {
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp, 3))) {
      Process bullMq =
          new ProcessBuilder(RedisLibraries.node("jobs.cjs", cluster.port(0), cluster.port(1)))
              .redirectErrorStream(true)
              .redirectOutput(temp.resolve("jobs.out").toFile())
              .start();
      try {
        try (RedisCallers callers = new RedisCallers(cluster)) {
          startCallers(cluster, callers, 0, 1);
          startCallers(cluster, callers, 1, 0);
          cluster.suffer(() -> {
            callers.awaitProgress();
            awaitJobs(bullMq, "there");
            awaitJobs(bullMq, "back");
          });
          figures.publishEntry("successes", callers.successes().toString());
        }
        bullMq.getOutputStream().close();
        assertThat(bullMq.waitFor(RedisCluster.PATIENCE)).as(this::remarks).isTrue();
        assertThat(bullMq.exitValue()).as(this::remarks).isZero();
        assertThat(remarks()).contains("there: all ", "back: all ");
        figures.publishEntry("BullMQ", remarks());
      } finally {
        bullMq.destroyForcibly();
      }
    }
  }

  private static void startCallers(RedisCluster cluster, RedisCallers callers, int from, int to) {
    // Two lists, so that a leader of each group and a move are more likely to matter.
    for (String list : List.of("tasks:" + from, "mails:" + from)) {
      callers.start(
          "push to " + list,
          from,
          socket -> !isFault(call(socket, "EVAL", PUSH_IF_EMPTY, "1", list)));
      callers.start("wait for " + list, to, socket -> !isFault(call(socket, "BLPOP", list, "0")));
    }
    String channel = "news:" + from;
    callers.start(
        "publish", from, socket -> !isFault(call(socket, "EVAL", PUBLISH_NEXT, "1", channel)));
    callers.start("subscribe", to, new GaplessSubscriber(cluster, to, channel));
  }

  /** A connection must get every message from its subscription on, once and in order. */
  private static final class GaplessSubscriber implements RedisCallers.Step {
    private final RedisCluster cluster;
    private final int balancer;
    private final String channel;
    private @Nullable RespSocket subscribed;
    private long last;

    GaplessSubscriber(RedisCluster cluster, int balancer, String channel) {
      this.cluster = cluster;
      this.balancer = balancer;
      this.channel = channel;
    }

    @Override
    public boolean run(RespSocket socket) throws IOException {
      if (socket.equals(subscribed)) {
        assertThat(lastNumber(next(socket))).as("the next message").isEqualTo(++last);
        return true;
      }
      if (isFault(call(socket, "SUBSCRIBE", channel))) {
        return false;
      }
      String published;
      try (RespSocket other = cluster.connect(balancer)) {
        do {
          published = call(other, "GET", channel);
        } while (isFault(published));
      }
      long first = lastNumber(next(socket));
      assertThat(first).as("the first message").isBetween(last + 1, lastNumber(published) + 1);
      last = first;
      subscribed = socket;
      return true;
    }
  }

  private List<String> printed() {
    return HostTools.read(temp.resolve("jobs.out")).lines().toList();
  }

  private String remarks() {
    return printed().stream()
        .filter(line -> !line.startsWith("completed "))
        .distinct()
        .toList()
        .toString();
  }

  private long completed(String queue) {
    return printed().stream().filter(("completed " + queue)::equals).count();
  }

  private void awaitJobs(Process bullMq, String queue) {
    long before = completed(queue);
    Awaitility.await("jobs of " + queue)
        .atMost(RedisCluster.PATIENCE)
        .failFast(() -> assertThat(bullMq.isAlive()).as(this::remarks).isTrue())
        .untilAsserted(() -> assertThat(completed(queue)).as(remarks()).isGreaterThan(before + 10));
  }
}
