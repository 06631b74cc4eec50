package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.resp.Reply;
import org.junit.jupiter.api.Test;

final class LimitEventsTest {
  private final RedisFixture redis = new RedisFixture();

  @Test
  void aStringThatCannotGrowIsReportedOnceAndFailsOnlyItsOwnCommand() {
    redis.call("SET", "log", "x".repeat(RedisFixture.MAX_VALUE_BYTES));

    redis.run("APPEND log x");
    redis.pipeline("MULTI", "SETBIT seen 80000000 1", "INCR visits", "EXEC");
    redis.call("EVAL", "redis.pcall('APPEND', KEYS[1], 'x')", "1", "log");
    redis.run("INCR log");

    assertThat(redis.run("INCR visits")).isEqualTo(Reply.integer(2));
    assertThat(redis.balancer().limitEvents)
        .containsExactly(
            "VALUE_SIZE append redis/0/log",
            "VALUE_SIZE exec redis/0/seen",
            "VALUE_SIZE eval redis/0/log");
  }
}
