package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Commands that would make a group rewrite more stored bytes than one transaction may. */
class RewriteLimitTest {
  private static final int KEYS = TxnLimits.MAX_REWRITTEN_BYTES / RedisFixture.MAX_VALUE_BYTES + 1;

  @Test
  void aMultiThatExpiresManyLargeValuesRunsAsALargeJob() {
    RedisFixture redis = new RedisFixture();
    String value = "v".repeat(RedisFixture.MAX_VALUE_BYTES);
    List<String> lines = new ArrayList<>(List.of("MULTI"));
    for (int i = 0; i < KEYS; i++) {
      redis.call("SET", "{t}" + i, value);
      lines.add("EXPIRE {t}" + i + " 100");
    }
    lines.add("EXEC");
    redis.groups.recording = true;

    assertThat(redis.pipeline(lines.toArray(String[]::new)))
        .endsWith(Reply.array(Collections.nCopies(KEYS, Reply.ONE)));
    assertThat(redis.groups.commands).anyMatch(command -> command.hasLargeStep());
  }
}
