package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.resp.Reply;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A script is charged for the heap that Java uses on its behalf. */
final class ScriptMemoryTest {
  private final RedisFixture redis = new RedisFixture();

  @Test
  void buildingAStringTakesTwiceItsSize() {
    // The loop moves the script to its last tier, so that the string is built only once.
    String script =
        "for i = 1, 3e5 do end local t, s = {}, ('a'):rep(1000) for i = 1, %d do t[i] = s end return #table.concat(t)";
    long base = allocatedBy(script.formatted(1), 1000);
    base = Math.min(base, allocatedBy(script.formatted(1), 1000));

    assertThat(allocatedBy(script.formatted(17_000), 17_000_000) - base).isLessThan(40_000_000);
  }

  private long allocatedBy(String script, long result) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.integer(result));
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @Test
  void aStringOfShortAndLongPartsKeepsTheirOrder() {
    String script =
        """
        local parts, joined = {}, ''
        for i = 1, 60 do
          parts[i] = string.char(190 + i):rep(i % 7 == 0 and 20000 or 50 * i)
          joined = joined .. parts[i]
        end
        return table.concat(parts) == joined
        """;
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.ONE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "local row, t = {}, {} for i = 1, 1000 do row[i] = {} t[i] = row end return t",
        "error(('a'):rep(25e6))",
        "return {err = ('a'):rep(25e6)}"
      })
  void aReplyCountsWithItsObjectsAndCopies(String script) {
    redis.limitCommandMemory(64 << 20);
    String reply = ReplyText.of(redis.call("EVAL", script, "0"));
    assertThat(reply.substring(0, 100)).contains("limit of 64 MiB");
  }

  @Test
  void theRepliesOfABatchsScriptsAddUp() {
    MemoryPool pool = new MemoryPool(MemoryPlan.SMALLEST);
    JobMemory memory = new JobMemory(pool, /* isLarge= */ false, 0);
    for (int job = 0; job < 4; job++) {
      assertThat(memory.trySetScriptBytes(1 << 20)).isTrue();
      memory.endJob();
    }
    assertThat(pool.usedBytes(Account.COMMANDS)).isGreaterThan(3 << 20);
  }
}
