package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.FakeNodes.Asked;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Load alone fails no request before its deadline. */
class RouterOverloadTest extends RouterScene {
  private static final Reply FULL =
      FakeNodes.refused(ErrorCode.ERROR_CODE_OVERLOADED, null).toBuilder()
          .setMessage("the mailbox is full")
          .build();

  private void overloadFor(int attempts) {
    warmUp(1, 3);
    IntStream.range(0, attempts).forEach(i -> nodes.script(1, FULL));
  }

  @Test
  void aRequestOutlastsTheAttemptLimit() {
    overloadFor(20);
    var answer = put("k");
    time.pass(Duration.ofSeconds(4));
    assertThat(answer.resultNow()).isInstanceOf(KvAnswer.Written.class);
  }

  @Test
  void withoutBudgetRequestsRetrySlowlyAndAtDifferentTimes() {
    router = router(RouterOptions.defaults().withRetries(16, 0));
    overloadFor(1_000);
    var answers = IntStream.range(0, 100).mapToObj(i -> put("k" + i)).toList();
    time.pass(Duration.ofSeconds(1));
    assertThat(nodes.asked).hasSizeBetween(200, 500);
    assertThat(nodes.asked.subList(100, 200).stream().map(Asked::atMillis).distinct())
        .hasSizeGreaterThan(50);
    time.pass(Duration.ofSeconds(4));
    assertThat(answers).allMatch(answer -> answer.resultNow() instanceof KvAnswer.Written);
  }

  @Test
  void overloadLeavesAttemptsForAFault() {
    overloadFor(18);
    nodes.script(1, FakeNodes.unknown(ErrorCode.ERROR_CODE_LEADERSHIP_LOST));
    var answer = put("k");
    time.pass(Duration.ofSeconds(4));
    assertThat(answer.resultNow()).isInstanceOf(KvAnswer.Written.class);
  }

  @Test
  void theFailureAtTheDeadlineIsDefiniteAndHasTheNodesReason() {
    overloadFor(100);
    var answer = put("k");
    time.pass(Duration.ofMillis(4_990));
    assertThat(answer).isNotDone();
    time.pass(Duration.ofMillis(20));
    assertThat(failed(answer).code()).isEqualTo(FailureCode.OVERLOADED);
    assertThat(failed(answer).outcome()).isEqualTo(OutcomeCode.NOT_APPLIED);
    assertThat(failed(answer).message()).contains(FULL.getMessage());
  }
}
