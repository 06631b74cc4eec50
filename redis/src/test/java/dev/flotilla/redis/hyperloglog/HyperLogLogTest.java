package dev.flotilla.redis.hyperloglog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class HyperLogLogTest {
  private final RedisFixture redis = new RedisFixture();

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  @Test
  void aValueWrittenByRedisCanBeCountedAndExtended() {
    // From Redis 7.0, after PFADD k ann bob and PFCOUNT k.
    run(
        "SET k \"HYLL\\x01\\x00\\x00\\x00\\x02\\x00\\x00\\x00\\x00\\x00\\x00\\x00j\\x04\\x80D\\xb3\\x8cQD\"");

    assertThat(
            ReplyText.of(
                redis.pipeline("PFCOUNT k", "PFADD k bob ann", "PFADD k cleo", "PFCOUNT k")))
        .containsExactly(":2", ":0", ":1", ":3");
  }

  @Test
  void bothFormsKeepTheRegistersAndEstimateWell() {
    HyperLogLog counter = new HyperLogLog();
    int added = 0;
    for (int size : new int[] {10, 1000, 5000, 300_000}) {
      while (added < size) {
        counter.add(ByteString.copyFromUtf8("visitor " + added++));
      }
      HyperLogLogString string =
          new HyperLogLogString(HyperLogLogString.EMPTY.withRegisters(counter, true));

      assertThat(string.isSparse()).isEqualTo(size <= 1000);
      assertThat(Arrays.mismatch(string.decode().registers, counter.registers)).isNegative();
      assertThat(string.count()).isCloseTo(size, withinPercentage(3));
    }
  }

  @Test
  void aDamagedStringGetsAnErrorAndStaysAsItIs() {
    for (String damage : List.of("APPEND k a", "APPEND k 0", "SETRANGE k 16 0")) {
      redis.pipeline("DEL k", "PFADD k", damage);
      Reply before = redis.run("GET k");

      assertThat(ReplyText.of(redis.pipeline("PFADD k a", "PFCOUNT k", "PFMERGE other k")))
          .containsOnly("-INVALIDOBJ Corrupted HLL object detected");
      assertThat(redis.run("GET k")).isEqualTo(before);
    }
  }

  @Test
  void pfcountAndPfaddOfKnownElementsWriteNothing() {
    run("PFADD k a b");
    redis.groups.recording = true;

    assertThat(run("PFCOUNT k") + run("PFADD k a")).isEqualTo(":2:0");

    assertThat(redis.groups.commands).isEmpty();
  }
}
