package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests large commands while another connection holds most of the memory reserved for them. */
final class LargeCommandMemoryTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final RedisFixture.Client holder = redis.connect();

  LargeCommandMemoryTest() {
    holder.session.setLargeMemoryUsage(120 << 20, 86 << 20); // leaves 10 MiB
  }

  @Test
  void aJobThatFitsTheRestRuns() {
    assertThat(redis.run("FILL k 5 1000000")).isEqualTo(Reply.OK);
  }

  @Test
  void aLargerJobWaitsAndLetsTheHoldersJobPass() {
    RedisFixture.Client client = redis.connect();
    client.send("FILL k 12 1000000");
    redis.advance(Duration.ofSeconds(20));
    holder.session.setLargeMemoryUsage(120 << 20, 0);
    assertThat(holder.run("FILL own 5 1000000")).isEqualTo(Reply.OK);
    assertThat(client.take()).isEmpty();
    holder.session.setLargeMemoryUsage(0, 0);
    assertThat(client.await()).containsExactly(Reply.OK);
  }

  @Test
  void theWaitEndsWithoutAnEffect() {
    RedisFixture.Client client = redis.connect();
    client.send("FILL k 12 1000000");
    redis.advance(Duration.ofSeconds(62));
    assertThat(ReplyText.of(client.take().getFirst())).startsWith("-TRYAGAIN");
    assertThat(redis.run("EXISTS k0")).isEqualTo(Reply.ZERO);
  }
}
