package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BatchingTest {
  private final RedisFixture redis = new RedisFixture();

  @Test
  void aPipelineSeesItsOwnWrites() {
    assertThat(redis.run("SET a 1")).isEqualTo(OK);
    assertThat(redis.pipeline("INCR a", "SET b x", "GET a", "DEL b", "GET b", "HSET h f v"))
        .containsExactly(integer(2), OK, bulk("2"), integer(1), NULL, integer(1));
    assertThat(redis.run("GET a")).isEqualTo(bulk("2"));
    assertThat(redis.run("DBSIZE")).isEqualTo(integer(2));
    assertThat(redis.storedParts()).isZero();
  }
}
