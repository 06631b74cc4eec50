package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests large commands while another connection holds most of the memory reserved for them. */
final class LargeCommandMemoryTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final RedisFixture.Client holder = redis.connect();

  private final MemoryPool pool = redis.balancer().memory;
  private final MemoryPool.Reservation input = pool.open(Account.LARGE);
  private final MemoryPool.Reservation replies = pool.open(Account.LARGE);

  LargeCommandMemoryTest() {
    input.resize(120 << 20);
    holder.session.setLargeInputBytes(input.bytes());
    replies.resize(replies.available() - (10 << 20));
  }

  @AfterEach
  void jobsHaveReleasedTheirMemory() {
    assertThat(pool.usedBytes(Account.LARGE)).isEqualTo(input.bytes() + replies.bytes());
    assertThat(pool.usedBytes(Account.COMMANDS)).isZero();
    assertThat(pool.reserve().requests()).isZero();
  }

  @Test
  void aJobThatFitsTheRemainingMemoryRuns() {
    assertThat(redis.run("FILL k 5 1000000")).isEqualTo(Reply.OK);
  }

  @Test
  void aJobWaitingForMemoryDoesNotBlockTheMemoryHoldersJob() {
    RedisFixture.Client client = redis.connect();
    client.send("FILL k 12 1000000");
    redis.advance(Duration.ofSeconds(20));
    replies.close();
    assertThat(holder.run("FILL own 5 1000000")).isEqualTo(Reply.OK);
    assertThat(client.take()).isEmpty();
    input.close();
    assertThat(client.await()).containsExactly(Reply.OK);
  }

  @Test
  void aMemoryWaitTimesOutWithTryAgainAndNoEffect() {
    RedisFixture.Client client = redis.connect();
    client.send("FILL k 12 1000000");
    redis.advance(Duration.ofSeconds(62));
    assertThat(ReplyText.of(client.take().getFirst())).startsWith("-TRYAGAIN");
    assertThat(redis.run("EXISTS k0")).isEqualTo(Reply.ZERO);
  }
}
