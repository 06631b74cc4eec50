package dev.flotilla.redis.listing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Lists a database whose first keys have expired, but are still stored. */
class ExpiredKeysListingTest {
  private final RedisFixture redis = new RedisFixture();

  @BeforeEach
  void expireManyKeys() {
    redis.call("EVAL", "for i = 1, 12000 do redis.call('SET', '{a}' .. i, 1, 'EX', 60) end", "0");
    redis.run("SET {b} 1");
    redis.loop.advance(Duration.ofSeconds(61));
  }

  @Test
  void keysSkipsAllExpiredKeysWithoutTimingOut() {
    redis.groups.roundTrip = Duration.ofMillis(400);

    assertThat(ReplyText.of(redis.run("KEYS *"))).contains("{b}").doesNotContain("{a}");
  }

  @Test
  void dbsizeListsNothing() {
    redis.groups.recording = true;

    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(1));
    assertThat(redis.groups.queries).allMatch(query -> query.hasCount() || query.hasProbeRange());
  }

  @Test
  void scanReturnsACursorWhenItsTimeIsUp() {
    redis.groups.roundTrip = Duration.ofMillis(400);

    assertThat(ReplyText.of(redis.run("SCAN 0"))).matches("\\[[1-9]\\d*, \\[]]");
  }
}
