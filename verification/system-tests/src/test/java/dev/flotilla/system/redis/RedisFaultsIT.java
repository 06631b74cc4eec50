package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.system.redis.RedisCallers.isFault;
import static dev.flotilla.system.redis.RedisCallers.lastNumber;
import static dev.flotilla.system.redis.RedisCallers.next;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Counters and transfers through two balancers, while processes are killed and slots move. */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class RedisFaultsIT {
  private static final int ACCOUNTS = 16;

  /** A transfer script that declares none of its keys. */
  private static final String TRANSFER =
      """
      redis.call('set', ARGV[1], (redis.call('get', ARGV[1]) or 0) - 7)
      redis.call('incrby', ARGV[2], 7)
      return redis.call('incr', ARGV[3])
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private final List<OwnCounter> counters = new ArrayList<>();
  private final Set<Long> sharedValues = ConcurrentHashMap.newKeySet();
  private final AtomicLong sharedUnknown = new AtomicLong();

  /**
   * A counter that a single caller increments with each write, so that the expected value is known.
   */
  private static final class OwnCounter {
    private final String key;
    private long value;

    /** The number of writes with an unknown outcome that the value does not reflect yet. */
    private long unknown;

    OwnCounter(String key) {
      this.key = key;
    }

    /** Sends a command whose reply ends with the new value. */
    boolean increment(RespSocket socket, String... words) throws IOException {
      unknown++;
      String reply = call(socket, words);
      unknown -= reply.startsWith("-TIMEOUT") ? 0 : 1;
      if (isFault(reply) || reply.equals("*-1")) {
        return false;
      }
      value++;
      observe(lastNumber(reply));
      return true;
    }

    void observe(long found) {
      assertThat(found).as(key).isBetween(value, value + unknown);
      unknown -= found - value;
      value = found;
    }
  }

  @Test
  void noIncrementIsLostOrDoubledAndTransfersKeepTheirTotal(TestReporter figures) throws Exception {
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp, 3))) {
      try (RedisCallers callers = new RedisCallers(cluster)) {
        startCallers(callers, 0);
        startCallers(callers, 1);
        cluster.suffer(callers::awaitProgress);
        figures.publishEntry("successes", callers.successes().toString());
      }
      cluster.awaitNoTransactions();
      try (RespSocket socket = cluster.connect(0)) {
        assertThat(audit(socket)).isTrue();
        for (OwnCounter counter : counters) {
          counter.observe(lastNumber(call(socket, "GET", counter.key)));
        }
        long acknowledged = sharedValues.size();
        assertThat(lastNumber(call(socket, "GET", "shared")))
            .isBetween(acknowledged, acknowledged + sharedUnknown.get());
        figures.publishEntry("shared", acknowledged + " acknowledged, unknown " + sharedUnknown);
      }
      cluster.awaitEqualHashes();
    }
  }

  private void startCallers(RedisCallers callers, int balancer) {
    OwnCounter own = counter("own:" + balancer);
    callers.start("INCR", balancer, socket -> own.increment(socket, "INCR", own.key));
    callers.start("shared INCR", balancer, this::incrementShared);
    OwnCounter scripts = counter("scripts:" + balancer);
    callers.start(
        "script",
        balancer,
        socket -> scripts.increment(socket, "EVAL", TRANSFER, "0", any(), any(), scripts.key));
    OwnCounter watched = counter("watched:" + balancer);
    callers.start("WATCH", balancer, socket -> transferWatched(socket, watched));
    callers.start("audit", balancer, RedisFaultsIT::audit);
  }

  private OwnCounter counter(String key) {
    counters.add(new OwnCounter(key));
    return counters.getLast();
  }

  private static String any() {
    return "account:" + ThreadLocalRandom.current().nextInt(ACCOUNTS);
  }

  private boolean incrementShared(RespSocket socket) throws IOException {
    sharedUnknown.incrementAndGet();
    String reply = call(socket, "INCR", "shared");
    sharedUnknown.addAndGet(reply.startsWith("-TIMEOUT") ? 0 : -1);
    if (isFault(reply)) {
      return false;
    }
    assertThat(sharedValues.add(lastNumber(reply))).as("nobody else got %s", reply).isTrue();
    return true;
  }

  /**
   * Transfers with a client-side read-modify-write, so that only WATCH keeps the total constant.
   */
  private static boolean transferWatched(RespSocket socket, OwnCounter counter) throws IOException {
    String from = any();
    String watch = call(socket, "WATCH", from);
    String balance = call(socket, "GET", from);
    if (isFault(watch) || isFault(balance)) {
      assertThat(call(socket, "UNWATCH")).isEqualTo("+OK");
      return false;
    }
    socket.write(
        command("MULTI")
            + command("SET", from, Long.toString(lastNumber(balance) - 3))
            + command("INCRBY", any(), "3")
            + command("INCR", counter.key));
    assertThat(List.of(next(socket), next(socket), next(socket), next(socket)))
        .containsExactly("+OK", "+QUEUED", "+QUEUED", "+QUEUED");
    return counter.increment(socket, "EXEC");
  }

  private static boolean audit(RespSocket socket) throws IOException {
    Stream<String> accounts = IntStream.range(0, ACCOUNTS).mapToObj(i -> "account:" + i);
    String reply = call(socket, Stream.concat(Stream.of("MGET"), accounts).toArray(String[]::new));
    if (isFault(reply)) {
      return false;
    }
    Stream<String> balances = Stream.of(reply.split(" ")).filter(word -> word.matches("-?\\d+"));
    assertThat(balances.mapToLong(Long::parseLong).sum()).as("the total of %s", reply).isZero();
    return true;
  }
}
