package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CachedUsesTest {
  private static final String PREFIX = "redis/0/";

  private final RedisFixture redis = new RedisFixture();

  @Test
  void aKeyThatOnlyTheCacheServesIsNotTakenForUnused() {
    redis.groups.setEvictingQuota(PREFIX);
    String hot = redis.groups.keyIn(1, "hot");
    String cold = redis.groups.keyIn(1, "cold");
    redis.run("SET " + hot + " 1");
    redis.run("GET " + hot);
    redis.run("SET " + cold + " 1");
    assertThat(redis.groups.firstVictim(1, PREFIX)).isEqualTo(PREFIX + hot);

    redis.run("GET " + hot);
    redis.advance(Duration.ofMillis(100));
    redis.run("GET " + hot);

    assertThat(redis.groups.firstVictim(1, PREFIX)).isEqualTo(PREFIX + cold);
  }
}
