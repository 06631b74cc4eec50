package dev.flotilla.redis.listing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.scan.RangeDelete;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.pubsub.EventFlags;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The pace of a flush. All times are simulated, and requests take none, so only throttling delays a
 * flush.
 */
class FlushTest {
  private static final int KEYS = 6_000;

  private final RedisFixture redis = new RedisFixture();

  @BeforeEach
  void fill() {
    redis.call("EVAL", "for i = 1, ARGV[1] do redis.call('RPUSH', i, 1) end", "0", "" + KEYS);
    redis.advance(Duration.ofSeconds(1));
  }

  @ParameterizedTest
  @CsvSource({"Ex, 1", "KEA, 2"})
  void theSweepGivesAWatcherTenThousandMessagesPerSecondAndSubscribersNone(
      String flags, int messagesPerKey) {
    RedisFixture.Balancer other = redis.addBalancer();
    var changed =
        other.engine.notifications().change(Objects.requireNonNull(EventFlags.parse(flags)));
    redis.loop.runUntil(changed::isDone);
    RedisFixture.Client subscriber = other.connect();
    subscriber.run("PSUBSCRIBE __key*");
    redis.addBalancer().connect().send("FLUSHDB");

    int received = 0;
    int unread = 0;
    for (int tenth = 0; tenth < 7 * messagesPerKey; tenth++) {
      redis.advance(Duration.ofMillis(100));
      int arrived = (KEYS - (int) redis.groups.storedKeys("redis/0/")) * messagesPerKey - received;
      received += arrived;
      unread = Math.max(0, unread + arrived - 1_000);
      assertThat(unread).isLessThanOrEqualTo(3 * RangeDelete.MAX_STEP_KEYS * messagesPerKey);
    }
    assertThat(received).isEqualTo(KEYS * messagesPerKey);
    assertThat(subscriber.take()).isEmpty();
    assertThat(subscriber.disconnected).isNull();
  }
}
