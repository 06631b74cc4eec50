package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** INFO is sent to one balancer, and most other commands to another. */
final class ClusterStatisticsTest {
  private final TestRedisPort here = new TestRedisPort();
  private final TestRedisPort there = new TestRedisPort();
  private volatile boolean isThereAlive = true;
  private RespSocket near;
  private RespSocket far;

  @BeforeEach
  void connectBalancers() throws IOException {
    RedisPort remote = there.port();
    here.port()
        .clients()
        .others
        .connect((_, request) ->
            isThereAlive
                ? remote.answer(request).thenApply(List::of)
                : CompletableFuture.completedFuture(List.of()));
    near = here.connect();
    far = there.connect();
    near.call("GET a");
    far.call("GET a");
    far.call("GET");
  }

  @AfterEach
  void close() throws Exception {
    here.close();
    there.close();
  }

  /** Returns the first INFO that has the text, while time passes. */
  private String infoWith(String text) {
    String[] info = new String[1];
    await(() -> {
      here.pass(1);
      info[0] = near.call("INFO all");
      return info[0].contains(text);
    });
    return info[0];
  }

  @Test
  void countersAreSumsThatKeepWhatADepartedBalancerHasCounted() throws IOException {
    String[] counts = {
      "keyspace_misses:2\r\n",
      "total_connections_received:2\r\n",
      "errorstat_ERR:count=1\r\n",
      "cmdstat_get:calls=2,",
      "rejected_calls=1,"
    };
    assertThat(infoWith("connected_clients:2\r\n")).contains(counts);

    isThereAlive = false;
    assertThat(infoWith("connected_clients:1\r\n")).contains(counts);
    assertThat(near.call("LATENCY HISTOGRAM get")).contains("calls :2 ");

    isThereAlive = true;
    assertThat(infoWith("connected_clients:2\r\n")).contains(counts);
  }

  @Test
  void aResetCoversAllBalancers() throws IOException {
    var _ = infoWith("connected_clients:2\r\n");

    assertThat(near.call("CONFIG RESETSTAT")).isEqualTo("+OK");

    for (RespSocket client : List.of(near, far)) {
      assertThat(client.call("INFO all"))
          .contains("keyspace_misses:0\r\n")
          .doesNotContain("errorstat_", "cmdstat_get");
    }
  }

  @Test
  void aChannelOrAnAwaitedKeyOfBothBalancersCountsOnce() throws IOException {
    here.level = Levels.MINIMUM;
    there.level = Levels.MINIMUM;
    here.connect().call("SUBSCRIBE both");
    there.connect().call("SUBSCRIBE both");
    there.connect().call("SUBSCRIBE far");
    there.connect().call("PSUBSCRIBE far*");
    here.connect().write("blpop both near 0\r\n");
    there.connect().write("blpop both far 0\r\n");

    assertThat(infoWith("blocked_clients:2\r\n"))
        .contains("total_blocking_keys:3\r\n", "pubsub_channels:2\r\n", "pubsub_patterns:1\r\n");
  }
}
