package dev.flotilla.system.upgrade;

import static dev.flotilla.system.upgrade.RedisOrders.array;
import static dev.flotilla.system.upgrade.RedisOrders.bulk;
import static dev.flotilla.system.upgrade.RedisOrders.joined;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * One key of each of Redis's types, which grow while a cluster is upgraded. Balancers encode them,
 * so each release must go on with what the other has written.
 */
final class RedisCollections {
  static final int KEYS = 6;

  /** Makes elements so large that a few of them no longer fit in their key's record. */
  private static final String PADDING = "x".repeat(3_000);

  private final int port;
  private final String logIn;
  private int size;

  RedisCollections(int port, String user, String token) {
    this.port = port;
    logIn = "AUTH " + user + " " + token;
  }

  /**
   * Adds an element to each key, using plain commands, MULTI and a script, and then verifies all
   * keys.
   */
  void growAndCheck() throws IOException {
    awaitPort();
    String element = ++size + PADDING;
    try (RespSocket redis = new RespSocket(new Socket(), port)) {
      assertThat(redis.call(logIn)).isEqualTo("+OK");
      assertThat(redis.call("APPEND text " + PADDING)).isEqualTo(":" + size * PADDING.length());
      assertThat(redis.call("XADD stream %d-1 field %s".formatted(size, element)))
          .endsWith(size + "-1");
      assertThat(redis.call("EVAL return(redis.call('RPUSH',KEYS[1],ARGV[1])) 1 list " + element))
          .isEqualTo(":" + size);
      assertThat(redis.call("MULTI")).isEqualTo("+OK");
      for (String command : List.of("HSET hash field" + size, "SADD set", "ZADD sorted " + size)) {
        assertThat(redis.call(command + " " + element)).isEqualTo("+QUEUED");
      }
      assertThat(redis.call("EXEC")).isEqualTo("*3 :1 :1 :1");
    }
    assertHolds(port, size);
  }

  int size() {
    return size;
  }

  /** Each key at this port must have exactly its first {@code count} elements. */
  void assertHolds(int at, int count) throws IOException {
    try (RespSocket redis = new RespSocket(new Socket(), at)) {
      assertThat(redis.call(logIn)).isEqualTo("+OK");
      String all = array(count, n -> bulk(n + PADDING));
      assertThat(redis.call("GET text")).isEqualTo(bulk(PADDING.repeat(count)));
      assertThat(redis.call("LRANGE list 0 -1")).isEqualTo(all);
      assertThat(redis.call("ZRANGE sorted 0 -1")).isEqualTo(all);
      assertThat(redis.call("HLEN hash")).isEqualTo(":" + count);
      assertThat(redis.call("HMGET hash " + joined(count, n -> "field" + n))).isEqualTo(all);
      assertThat(redis.call("SMEMBERS set").split(" ", -1))
          .containsExactlyInAnyOrder(all.split(" ", -1));
      assertThat(redis.call("XRANGE stream - +"))
          .isEqualTo(
              array(count, n -> "*2 " + bulk(n + "-1") + " *2 $5 field " + bulk(n + PADDING)));
    }
  }

  private void awaitPort() {
    Awaitility.await("the Redis port serves")
        .atMost(UpgradedCluster.PATIENCE)
        .ignoreExceptionsInstanceOf(ConnectException.class)
        .untilAsserted(() -> {
          try (RespSocket redis = new RespSocket(new Socket(), port)) {
            assertThat(redis.call(logIn)).isEqualTo("+OK");
            assertThat(redis.call("EXISTS absent")).isEqualTo(":0");
          }
        });
  }
}
