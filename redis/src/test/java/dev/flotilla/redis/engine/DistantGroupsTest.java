package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DistantGroupsTest {
  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;

  @BeforeEach
  void placeNodes() {
    groups.roundTrip = Duration.ofMillis(150);
    redis.advance(Duration.ofSeconds(1));
  }

  @Test
  void aMultiOverSeveralGroupsOutlastsAFailoverOfAlmostThreeSeconds() {
    groups.set(2, Trouble.DOWN);
    redis.loop.after(Duration.ofMillis(2_800).toNanos(), () -> groups.set(2, Trouble.NONE));

    List<Reply> replies =
        redis.pipeline(
            "MULTI", "INCR " + groups.keyIn(1, "a"), "INCR " + groups.keyIn(2, "b"), "EXEC");

    assertThat(replies.getLast())
        .isEqualTo(Reply.array(List.of(Reply.integer(1), Reply.integer(1))));
  }

  @Test
  void aLockWaitDoesNotConsumeTheTimeoutForAnUnavailableGroup() {
    String key = groups.keyIn(1, "a");
    Runnable unlock = groups.lock(1, key);
    Client client = redis.connect();
    client.send("INCR " + key);
    redis.advance(Duration.ofMillis(3_500));
    unlock.run();
    groups.set(1, Trouble.DOWN);
    redis.advance(Duration.ofSeconds(2));
    groups.set(1, Trouble.NONE);

    assertThat(client.await()).containsExactly(Reply.integer(1));
  }

  @Test
  void aBlockedConsumerIsWoken() {
    Client consumer = redis.addBalancer().connect();
    consumer.send("BLPOP jobs 10");
    redis.advance(Duration.ofSeconds(3));
    redis.run("RPUSH jobs one");
    redis.advance(Duration.ofSeconds(2));

    assertThat(ReplyText.of(consumer.take())).containsExactly("[jobs, one]");
  }
}
