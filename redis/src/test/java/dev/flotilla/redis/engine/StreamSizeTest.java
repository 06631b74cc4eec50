package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.redis.resp.Reply;
import java.util.Collections;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sizes that MEMORY USAGE, du and quotas read from the roots of real streams. */
final class StreamSizeTest {
  private final RedisFixture redis = new RedisFixture();

  private long usage() {
    return ((Reply.Int) redis.run("MEMORY USAGE orders")).value();
  }

  /**
   * With 200 consumers, the varint id counter that precedes the root's auxiliary trees takes two
   * bytes.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 200})
  void aStreamCountsItsEntriesAndItsPendingLists(int consumers) {
    redis.groups.setQuota("redis/0/", 0);
    redis.pipeline(
        Collections.nCopies(1_000, "XADD orders * body " + "v".repeat(100)).toArray(String[]::new));
    long withoutGroup = usage();

    redis.run("XGROUP CREATE orders workers 0");
    assertThat(usage()).isBetween(withoutGroup, withoutGroup + 100);
    assertThat(redis.groups.quotaBytes())
        .as("the count of level 6, on which replicas of 0.5 must agree")
        .isLessThan(1_000);

    for (int i = 0; i < consumers; i++) {
      redis.run(
          "XREADGROUP GROUP workers c%d COUNT %d STREAMS orders >".formatted(i, 1_000 / consumers));
    }
    assertThat(usage()).isGreaterThan(withoutGroup + 60_000);
    redis.groups.setQuota(
        QuotaRule.newBuilder().setPrefix(ByteString.copyFromUtf8("redis/0/")).setExactSizes(true));
    assertThat(redis.groups.quotaBytes()).isEqualTo("redis/0/".length() + usage());
  }
}
