package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture.Client;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentKeysTest {
  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final Client elsewhere = redis.addBalancer().connect();

  @Test
  void theNextWriteToABusyKeyNeedsNoRead() {
    redis.run("INCR n");
    redis.run("RPUSH jobs a");
    groups.recording = true;
    assertThat(redis.run("INCR n")).isEqualTo(integer(2));
    assertThat(redis.run("LPOP jobs")).isEqualTo(bulk("a"));
    assertThat(redis.run("RPUSH jobs b")).isEqualTo(integer(1));
    assertThat(redis.run("INCR n")).isEqualTo(integer(3));
    assertThat(groups.queries).isEmpty();
    assertThat(redis.balancer().conflicts).isZero();
  }

  @Test
  void aKeyWrittenByTwoBalancersCausesOnlyOneConflict() {
    for (int i = 1; i < 20; i += 2) {
      assertThat(redis.run("INCR n")).isEqualTo(integer(i));
      assertThat(elsewhere.run("INCR n")).isEqualTo(integer(i + 1));
    }
    assertThat(redis.balancer().conflicts).isEqualTo(1);
  }

  @Test
  void aNoOpWriteIsNotAnsweredFromAStaleCachedValue() {
    redis.run("RPUSH jobs a");
    redis.run("LPOP jobs");
    elsewhere.run("RPUSH jobs b");
    assertThat(redis.run("LPOP jobs")).isEqualTo(bulk("b"));

    redis.run("SETNX lock mine");
    elsewhere.run("DEL lock");
    assertThat(redis.run("SETNX lock again")).isEqualTo(integer(1));
  }

  @Test
  void aStaleCachedValueCausesNoWrongTypeError() {
    redis.run("RPUSH key a");
    elsewhere.run("SET key 5");
    assertThat(redis.run("INCR key")).isEqualTo(integer(6));
  }

  @Test
  void aStaleCachedValueCausesNoSizeLimitError() {
    redis.run("APPEND text abc");
    elsewhere.run("DEL text");
    assertThat(redis.call("APPEND", "text", "x".repeat(RedisFixture.MAX_VALUE_BYTES)))
        .isEqualTo(integer(RedisFixture.MAX_VALUE_BYTES));
  }

  @Test
  void expireOnARecentKeyNeedsOnlyThatKeysGroup() {
    for (int own = 1; own <= MemoryGroups.COUNT; own++) {
      String key = groups.keyIn(own, "n");
      redis.run("INCR " + key);
      for (int group = 1; group <= MemoryGroups.COUNT; group++) {
        groups.set(group, group == own ? MemoryGroups.Trouble.NONE : MemoryGroups.Trouble.DOWN);
      }
      assertThat(redis.run("EXPIRE " + key + " 10")).isEqualTo(integer(1));
      for (int group = 1; group <= MemoryGroups.COUNT; group++) {
        groups.set(group, MemoryGroups.Trouble.NONE);
      }
    }
  }

  @Test
  void aReadIsNeverAnsweredFromAStaleCachedValue() {
    redis.run("HSET h f old");
    elsewhere.run("DEL h");
    assertThat(redis.pipeline("HGET h f", "HSET h f new")).containsExactly(NULL, integer(1));
  }

  @Test
  void aKeyThatHasExpiredIsGone() {
    redis.pipeline("INCR n", "PEXPIRE n 100");
    redis.advance(Duration.ofMillis(200));
    assertThat(redis.run("INCR n")).isEqualTo(integer(1));
    assertThat(redis.balancer().conflicts).isZero();
  }
}
