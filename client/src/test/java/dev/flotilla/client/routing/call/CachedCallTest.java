package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class CachedCallTest extends RouterScene {
  private int tries;

  private CompletableFuture<KvAnswer> read(KvRequest.Consistency consistency) {
    warmUp(1, 1);
    router.setReadCaches(unused -> tries++); // a cache that never answers
    return router.execute(
        KvRequest.Read.ofValue(bytes("k"), 100, consistency), CallOptions.DEFAULT);
  }

  @Test
  void aReadThatTheCacheKeepsWaitingEndsAtItsDeadline() {
    CompletableFuture<KvAnswer> answer = read(KvRequest.Consistency.LINEARIZABLE);
    time.pass(RouterOptions.defaults().defaultTimeout());
    assertThat(tries).isOne();
    assertThat(failed(answer).code()).isEqualTo(KvAnswer.FailureCode.TIMEOUT);
  }

  @Test
  void aReadUnderALeaseWaitsForNoRollCall() {
    CompletableFuture<KvAnswer> answer = read(KvRequest.Consistency.LEASE);
    time.pass(Duration.ofMillis(200));
    assertThat(tries).isZero();
    assertThat(answer).isCompleted();
  }
}
