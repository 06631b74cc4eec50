package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.FakeNodes.Asked;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Load alone fails no request before its deadline. */
class RouterOverloadTest extends RouterScene {
  private static final Reply FULL =
      FakeNodes.refused(ErrorCode.ERROR_CODE_OVERLOADED, null).toBuilder()
          .setMessage("the mailbox is full")
          .build();

  private static final Reply EXPIRED =
      FakeNodes.applied(
          3, CommandResult.newBuilder().setStatus(Status.STATUS_SESSION_EXPIRED).build());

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
  void aRequestWithAShortTimeoutIsRetriedToo() {
    router = router(RouterOptions.defaults().withRetries(16, 0));
    overloadFor(2);
    var answer = put("k", new CallOptions(Duration.ofMillis(450).toNanos(), null));
    time.pass(Duration.ofMillis(460));
    assertThat(answer.resultNow()).isInstanceOf(KvAnswer.Written.class);
  }

  @Test
  void aWriteThatWasOvertakenDuringItsPauseGetsANewSequenceNumber() {
    router = router(RouterOptions.defaults().withRetries(16, 0));
    overloadFor(1);
    nodes.script(1, EXPIRED);
    var answer = put("k");
    time.pass(Duration.ofSeconds(1));
    assertThat(answer.resultNow()).isInstanceOf(KvAnswer.Written.class);
    long seq = nodes.asked.getFirst().command().getSeq();
    assertThat(nodes.asked)
        .extracting(asked -> asked.command().getSeq())
        .containsExactly(seq, seq, seq + 1);

    put("next");
    time.pass(Duration.ofSeconds(1));
    assertThat(nodes.asked.getLast().command().getAckedBelow()).isEqualTo(seq + 2);
  }

  @Test
  void anOvertakenWriteThatMayHaveBeenAppliedIsNotSentAgain() {
    warmUp(1, 3);
    nodes.script(1, FakeNodes.unknown(ErrorCode.ERROR_CODE_LEADERSHIP_LOST));
    IntStream.range(0, 17).forEach(i -> nodes.script(1, FULL));
    nodes.script(1, EXPIRED);
    var answer = put("k");
    time.pass(Duration.ofSeconds(4));
    assertThat(failed(answer).outcome()).isEqualTo(OutcomeCode.UNKNOWN);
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
