package dev.flotilla.redis.listing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.scan.RangeDelete;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The flush below feature level 8, and the pace of every flush. All times are simulated, and
 * requests take none, so only throttling delays a flush.
 */
class FlushTest {
  private static final int KEYS = 6_000;

  private final RedisFixture redis = new RedisFixture();

  private final RedisFixture.Balancer old = redis.addBalancerAtLevel(Levels.V0_6);

  @BeforeEach
  void fill() {
    redis.call("EVAL", "for i = 1, ARGV[1] do redis.call('RPUSH', i, 1) end", "0", "" + KEYS);
    redis.advance(Duration.ofSeconds(1));
  }

  private void flush() {
    assertThat(old.connect().run("FLUSHDB")).isEqualTo(Reply.OK);
    assertThat(redis.groups.storedKeys("redis/0/")).isZero();
  }

  @Test
  void aFlushSendsFewCommandsAndSparesOtherDatabases() {
    redis.connect().pipeline("SELECT 1", "SET other 1");
    redis.groups.recording = true;
    flush();

    assertThat(redis.groups.commands.size()).isLessThan(KEYS / 100);
    assertThat(redis.groups.storedKeys("redis/1/")).isEqualTo(1);
  }

  @Test
  void aFullDiskAcceptsAFlush() {
    redis.groups.set(1, MemoryGroups.Trouble.DISK_FULL);
    flush();
  }

  @Test
  void lostAnswersOfOneGroupMakeTheOutcomeUnknown() {
    redis.groups.set(2, MemoryGroups.Trouble.ANSWERS_LOST);

    assertThat(((Reply.Failure) old.connect().run("FLUSHDB")).text().toStringUtf8())
        .startsWith("TIMEOUT");
  }

  @ParameterizedTest
  @CsvSource({"Ex, 1, 7", "KEA, 2, 7", "KEA, 2, 8"})
  void aSubscriberOfAnotherBalancerKeepsUpAtTenThousandMessagesPerSecond(
      String flags, int messagesPerKey, int level) {
    RedisFixture.Balancer other = redis.addBalancer();
    var changed =
        other.engine.notifications().change(Objects.requireNonNull(EventFlags.parse(flags)));
    redis.loop.runUntil(changed::isDone);
    RedisFixture.Client subscriber = other.connect();
    subscriber.run("PSUBSCRIBE __key*");
    redis.addBalancerAtLevel(level).connect().send("FLUSHDB");

    int received = 0;
    int unread = 0;
    for (int tenth = 0; tenth < 7 * messagesPerKey; tenth++) {
      redis.advance(Duration.ofMillis(100));
      int arrived = subscriber.take().size();
      received += arrived;
      unread = Math.max(0, unread + arrived - 1_000);
      assertThat(unread).isLessThanOrEqualTo(3 * RangeDelete.MAX_STEP_KEYS * messagesPerKey);
    }
    assertThat(received).isEqualTo(KEYS * messagesPerKey);
  }

  @Test
  void blockedClientsAndSubscribersOfOrdinaryChannelsDoNotThrottleAFlush() {
    redis.connect().send("BLPOP queue 0");
    redis.connect().run("SUBSCRIBE news");
    old.connect().send("FLUSHDB");
    redis.advance(Duration.ofMillis(50));

    assertThat(redis.groups.storedKeys("redis/0/")).isZero();
  }
}
