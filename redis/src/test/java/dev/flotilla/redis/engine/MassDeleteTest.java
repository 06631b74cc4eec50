package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.pubsub.EventFlags;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Requests take no simulated time, so only the pacing for subscribers delays a large DEL. */
class MassDeleteTest {
  private static final int KEYS = 80_000;
  private static final int MESSAGES = 2 * KEYS;

  private final RedisFixture redis = new RedisFixture();

  private static String keys(String suffix) {
    return IntStream.range(0, KEYS).mapToObj(i -> " " + i + suffix).collect(Collectors.joining());
  }

  @Test
  void aSubscriberThatReadsTenThousandMessagesPerSecondFallsOnlySecondsBehind() {
    redis.run("MSET" + keys(" v"));
    RedisFixture.Balancer other = redis.addBalancer();
    var changed =
        other.engine.notifications().change(Objects.requireNonNull(EventFlags.parse("KEA")));
    redis.loop.runUntil(changed::isDone);
    RedisFixture.Client subscriber = other.connect();
    subscriber.run("PSUBSCRIBE __key*");
    // Each group learns of the subscriber from a delete. Here the DEL would end before that.
    for (int i = 0; i < 20; i++) {
      redis.run("SET first" + i + " v");
      redis.run("DEL first" + i);
    }
    redis.advance(Duration.ofSeconds(1));
    assertThat(subscriber.take()).isNotEmpty();
    redis.addBalancer().connect().send("DEL" + keys(""));

    int received = 0;
    int unread = 0;
    for (int tenth = 0; tenth < 200 && received < MESSAGES; tenth++) {
      redis.advance(Duration.ofMillis(100));
      int arrived = subscriber.take().size();
      received += arrived;
      unread = Math.max(0, unread + arrived - 1_000);
      assertThat(unread).isLessThan(130_000);
    }
    assertThat(subscriber.disconnected).isNull();
    assertThat(received).isEqualTo(MESSAGES);
  }
}
