package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * An application that stores numbered orders through the Redis port, and reads each back. As a
 * library does, it connects again when the balancer restarts. No other command may fail.
 */
final class RedisOrders implements AutoCloseable {
  /** An idempotent script, which is safe to retry after a lost reply. */
  private static final String STORE =
      """
      if redis.call('SET', KEYS[1], ARGV[1], 'NX') then
        redis.call('HSET', KEYS[2], ARGV[1], ARGV[1])
        redis.call('RPUSH', KEYS[3], ARGV[1])
        redis.call('ZADD', KEYS[4], ARGV[1], ARGV[1])
        redis.call('SADD', KEYS[5], ARGV[1])
        redis.call('XADD', KEYS[6], ARGV[1] .. '-0', 'order', ARGV[1])
      end
      return 1\
      """;

  /** The script fills this number of collections, besides one key for each order. */
  static final int COLLECTIONS = 5;

  private static final int PAUSE_MILLIS = 50;

  private final int port;
  private final String logIn;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private @Nullable RespSocket connection;
  private volatile int stored;

  RedisOrders(int port, String user, String token) {
    this.port = port;
    logIn = "AUTH " + user + " " + token;
    var _ = thread.scheduleWithFixedDelay(this::step, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void step() {
    try {
      RespSocket redis = connection == null ? connect(port) : connection;
      connection = redis;
      if (redis != null && !storeNext(redis)) {
        connection = null;
        redis.close();
      }
    } catch (IOException | RuntimeException e) {
      failures.add(e.toString());
    }
  }

  /** Null while the balancer does not serve. */
  private @Nullable RespSocket connect(int to) throws IOException {
    Socket socket = new Socket();
    try {
      RespSocket redis = new RespSocket(socket, to);
      if (redis.call(logIn).equals("+OK") && redis.call("EXISTS absent").equals(":0")) {
        return redis;
      }
    } catch (SocketException _) {
      // The balancer is restarting.
    }
    socket.close();
    return null;
  }

  /** False if the balancer has closed the connection. */
  private boolean storeNext(RespSocket redis) throws IOException {
    String order = Integer.toString(stored + 1);
    List<String> replies;
    try {
      String keys = "order:" + order + " orders queue due open log";
      String[] words = ("EVAL _ 6 " + keys + " " + order).split(" ");
      words[1] = STORE;
      replies =
          List.of(redis.write(RespSocket.command(words)).read(), redis.call("GET order:" + order));
    } catch (SocketException _) {
      return false;
    }
    if (replies.contains(RespSocket.CLOSED)) {
      return false;
    }
    if (replies.equals(List.of(":1", bulk(stored + 1)))) {
      stored = stored + 1;
    } else {
      failures.add("order " + order + ": " + replies);
    }
    return true;
  }

  /** Waits for further orders, and returns how many were acknowledged by then. */
  int awaitProgress() {
    int before = stored;
    Awaitility.await("orders are stored")
        .atMost(UpgradedCluster.PATIENCE)
        .until(() -> stored > before + 1 || !failures.isEmpty());
    assertThat(failures).isEmpty();
    return stored;
  }

  /**
   * Reads every key through the given port, checks that all keys contain exactly the orders 1 to n,
   * and returns n.
   */
  int readAll(int at) throws IOException {
    try (RespSocket redis =
        Awaitility.await("the Redis port serves")
            .atMost(UpgradedCluster.PATIENCE)
            .until(() -> connect(at), Objects::nonNull)) {
      int count = Integer.parseInt(redis.call("LLEN queue").substring(1));
      String all = array(count, RedisOrders::bulk);
      assertThat(redis.call("LRANGE queue 0 -1")).isEqualTo(all);
      assertThat(redis.call("ZRANGE due 0 -1")).isEqualTo(all);
      assertThat(redis.call("SMEMBERS open").split(" ")).containsExactlyInAnyOrder(all.split(" "));
      assertThat(redis.call("HLEN orders")).isEqualTo(":" + count);
      assertThat(redis.call("HMGET orders " + joined(count, Integer::toString))).isEqualTo(all);
      assertThat(redis.call("MGET " + joined(count, n -> "order:" + n))).isEqualTo(all);
      assertThat(redis.call("EXISTS order:" + (count + 1))).isEqualTo(":0");
      assertThat(redis.call("XRANGE log - +"))
          .isEqualTo(array(count, n -> "*2 " + bulk(n + "-0") + " *2 $5 order " + bulk(n)));
      return count;
    }
  }

  static String array(int count, IntFunction<String> element) {
    return "*" + count + " " + joined(count, element);
  }

  static String joined(int count, IntFunction<String> element) {
    return IntStream.rangeClosed(1, count).mapToObj(element).collect(Collectors.joining(" "));
  }

  static String bulk(Object value) {
    return "$" + value.toString().length() + " " + value;
  }

  /** Returns how many orders were acknowledged. */
  int stop() throws IOException {
    close();
    assertThat(failures).isEmpty();
    return stored;
  }

  @Override
  public void close() throws IOException {
    thread.close();
    if (connection != null) {
      connection.close();
    }
  }
}
