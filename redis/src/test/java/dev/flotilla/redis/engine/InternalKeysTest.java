package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.RedisKeys;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InternalKeysTest {
  private final RedisFixture redis = new RedisFixture();

  /** An import would otherwise replace the target's own state, or fail because that exists. */
  @Test
  void everyKeyThatCommandsStoreOutsideTheDatabasesIsReserved() {
    redis.connect().pipeline("SUBSCRIBE a", "PSUBSCRIBE a*", "SSUBSCRIBE a");
    List<Reply> replies =
        redis.pipeline(
            "SCRIPT FLUSH",
            "SCRIPT LOAD 'return 1'",
            "EVAL 'return 2' 0",
            "PUBLISH a 1",
            "SPUBLISH a 1");

    assertThat(replies).noneMatch(Reply.Failure.class::isInstance);
    assertThat(IntStream.rangeClosed(1, MemoryGroups.COUNT).boxed().flatMap(this::keysIn))
        .hasSizeGreaterThan(8)
        .allSatisfy(key -> assertThat(RedisKeys.isReserved(key)).as(key.toStringUtf8()).isTrue());
  }

  private Stream<ByteString> keysIn(int group) {
    KvRequest.Scan scan =
        new KvRequest.Scan(
            group,
            KeyInterval.ofPrefix(RedisKeys.ROOT),
            /* limit= */ 100,
            KvRequest.Scan.MAX_PAGE_BYTES,
            /* maxValueBytes= */ 0,
            /* namesOnly= */ true,
            ByteString.EMPTY,
            null,
            /* asOf= */ 0,
            null);
    CompletableFuture<KvAnswer> page = redis.balancer().router.execute(scan, CallOptions.DEFAULT);
    redis.advance(Duration.ofMillis(100));
    return ((KvAnswer.Keys) page.resultNow()).keys().stream().map(KvAnswer.Key::name);
  }
}
