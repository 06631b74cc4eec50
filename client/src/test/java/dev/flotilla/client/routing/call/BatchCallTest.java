package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.call.FakeNodes.Asked;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.TestWrites;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How the router combines writes, and when it takes them apart again. */
class BatchCallTest extends RouterScene {
  private static final int LEADER = 1;
  private static final long TERM = 1;
  private static final int UNBATCHED = 0;
  private static final CallOptions RETRIES = new CallOptions(Duration.ofSeconds(3).toNanos(), null);
  private static final CallOptions GIVES_UP =
      new CallOptions(
          RETRIES.timeoutNanos(),
          null,
          new RetryPolicy() {
            @Override
            public boolean mayRetry(boolean inDoubt) {
              return false;
            }
          });

  @BeforeEach
  void findTheLeader() {
    warmUp(LEADER, TERM);
    nodes.effects = 0;
    counters.finished = 0;
  }

  private static KvRequest write(int number, int valueBytes) {
    return TestWrites.put(bytes("k" + number), new byte[valueBytes]);
  }

  private static List<KvRequest> writes(int count) {
    return IntStream.range(0, count).mapToObj(i -> write(i, 1)).toList();
  }

  private List<KvAnswer> answers(List<KvRequest> requests, CallOptions options) {
    List<CompletableFuture<KvAnswer>> answers = router.executeAll(requests, options);
    time.pass(Duration.ofSeconds(6));
    assertThat(answers).allMatch(CompletableFuture::isDone);
    return answers.stream().map(CompletableFuture::join).toList();
  }

  private List<KvAnswer> answers(List<KvRequest> requests) {
    return answers(requests, CallOptions.DEFAULT);
  }

  /** Returns the number of writes in each command sent, or {@link #UNBATCHED}. */
  private List<Integer> sizes() {
    return nodes.asked.stream()
        .map(asked -> asked.command().getBatch().getCommandsCount())
        .toList();
  }

  private static Reply answer(Status status, Status... ofWrites) {
    CommandResult.Builder result = CommandResult.newBuilder().setStatus(status);
    Stream.of(ofWrites).forEach(own -> result.addResultsBuilder().setStatus(own));
    return FakeNodes.applied(TERM, result.build());
  }

  @Test
  void manyWritesTravelInFewCommandsAndEachHasItsAnswer() {
    List<KvAnswer> answers = answers(writes(600));

    assertThat(sizes()).containsExactly(256, 256, 88);
    assertThat(answers)
        .extracting(answer -> (int) ((KvAnswer.Written) answer).revision())
        .isEqualTo(IntStream.rangeClosed(1, 600).boxed().toList());
    assertThat(counters.finished).as("each write and each command").isEqualTo(603);
  }

  @Test
  void largeWritesAndThoseThatReturnAValueAreSentUnbatchedAndInOrder() {
    KvRequest take = TestWrites.getAndDelete(bytes("k0"));
    KvRequest small = write(0, 1);

    answers(List.of(small, small, take, small, small, write(0, BatchCall.MAX_BYTES), small, small));

    assertThat(sizes()).containsExactly(2, UNBATCHED, 2, UNBATCHED, 2);
  }

  @Test
  void writesThatTheCallerHasNumberedAreNotBatched() {
    answers(
        writes(3), new CallOptions(0, CallerIdentity.of("me", /* seq= */ 10, /* ackedBelow= */ 0)));

    assertThat(nodes.asked)
        .extracting(asked -> asked.command().getSeq())
        .containsExactly(10L, 11L, 12L);
  }

  @Test
  void aBatchWhoseAnswerWasLostIsRepeatedAsItWas() {
    nodes.loseAnswers();
    List<CompletableFuture<KvAnswer>> answers = router.executeAll(writes(3), CallOptions.DEFAULT);
    nodes.breakStreams();
    time.pass(Duration.ofSeconds(1));

    assertThat(answers).allMatch(answer -> answer.getNow(null) instanceof KvAnswer.Written);
    assertThat(nodes.asked.stream().map(Asked::command).distinct()).hasSize(1);
    assertThat(nodes.asked).hasSize(2);
    assertThat(nodes.effects).isEqualTo(3);
  }

  @Test
  void onlyASkippedWriteIsSentAgain() {
    nodes.script(
        LEADER,
        answer(
            Status.STATUS_OK,
            Status.STATUS_OK,
            Status.STATUS_SKIPPED,
            Status.STATUS_CONDITION_FAILED));

    assertThat(answers(writes(3)))
        .extracting(KvAnswer::outcome)
        .containsExactly(OutcomeCode.APPLIED, OutcomeCode.APPLIED, OutcomeCode.NOT_APPLIED);
    Command again = nodes.asked.getLast().command();
    assertThat(sizes()).containsExactly(3, UNBATCHED);
    assertThat(again.getPut().getKey().toStringUtf8()).isEqualTo("k1");
    assertThat(again.getSeq()).isGreaterThan(nodes.asked.getFirst().command().getSeq());
  }

  @Test
  void aRefusedBatchIsSentWriteByWrite() {
    for (Reply refusal :
        List.of(
            answer(Status.STATUS_SLOT_MOVING),
            answer(Status.STATUS_WRONG_SHARD),
            answer(Status.STATUS_INVALID),
            FakeNodes.refused(ErrorCode.ERROR_CODE_TOO_LARGE, null),
            FakeNodes.refused(ErrorCode.ERROR_CODE_DISK_FULL, null))) {
      nodes.asked.clear();
      nodes.script(LEADER, refusal);

      assertThat(answers(writes(2))).hasOnlyElementsOfType(KvAnswer.Written.class);
      assertThat(sizes()).as("after %s", refusal).containsExactly(2, UNBATCHED, UNBATCHED);
    }
  }

  @Test
  void aBatchInDoubtWaitsForItsSlot() {
    nodes.script(
        LEADER,
        FakeNodes.unknown(ErrorCode.ERROR_CODE_LEADERSHIP_LOST),
        answer(Status.STATUS_SLOT_MOVING));

    assertThat(answers(writes(2))).hasOnlyElementsOfType(KvAnswer.Written.class);
    assertThat(sizes()).containsExactly(2, 2, 2);
  }

  @Test
  void aBatchInDoubtIsNeverSentWriteByWrite() {
    nodes.script(
        LEADER,
        FakeNodes.unknown(ErrorCode.ERROR_CODE_LEADERSHIP_LOST),
        FakeNodes.refused(ErrorCode.ERROR_CODE_DISK_FULL, null));

    assertThat(answers(writes(2))).extracting(KvAnswer::outcome).containsOnly(OutcomeCode.UNKNOWN);
    assertThat(sizes()).containsExactly(2, 2);
  }

  @Test
  void anAnswerWithTooFewResultsHasAnUnknownOutcome() {
    nodes.script(LEADER, answer(Status.STATUS_OK, Status.STATUS_OK));

    assertThat(answers(writes(2))).extracting(KvAnswer::outcome).containsOnly(OutcomeCode.UNKNOWN);
  }

  @Test
  void independentCallersShareABatchUnderLoadAndEachHasItsAnswer() {
    int alone = GroupCommit.MIN_IN_FLIGHT;
    List<CompletableFuture<KvAnswer>> answers =
        writes(alone + 4).stream().map(this::executeCombined).toList();
    assertThat(sizes()).hasSize(alone).containsOnly(UNBATCHED);

    time.pass(Duration.ofSeconds(1));

    assertThat(sizes()).hasSize(alone + 1).endsWith(4);
    assertThat(answers)
        .extracting(answer -> (int) ((KvAnswer.Written) answer.resultNow()).revision())
        .isEqualTo(IntStream.rangeClosed(1, alone + 4).boxed().toList());
  }

  @Test
  void aCallerThatGivesUpStopsItsBatchButNoWriteWithTheDefaultTimeout() {
    nodes.script(
        LEADER,
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_NOT_APPLIED)
            .setError(ErrorCode.ERROR_CODE_OVERLOADED)
            .build());
    var answers = combine(GIVES_UP, RETRIES, CallOptions.DEFAULT);
    time.pass(Duration.ofSeconds(1));

    assertThat(answers)
        .extracting(answer -> answer.resultNow().outcome())
        .containsExactly(OutcomeCode.NOT_APPLIED, OutcomeCode.NOT_APPLIED, OutcomeCode.APPLIED);
    assertThat(nodes.effects).isOne();
  }

  @Test
  void aBatchInDoubtContinuesWhileOneCallerWaits() {
    nodes.loseAnswers();
    var answers = combine(GIVES_UP, RETRIES);
    nodes.breakStreams();
    time.pass(Duration.ofSeconds(1));

    assertThat(answers).allMatch(answer -> answer.resultNow() instanceof KvAnswer.Written);
    assertThat(nodes.effects).isEqualTo(2);
  }

  /** Queues a write for each caller, and then sends the queue. */
  private List<CompletableFuture<KvAnswer>> combine(CallOptions... callers) {
    List<Runnable> flushes = new ArrayList<>();
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>();
    for (CallOptions options : callers) {
      answers.add(
          router.executeCombined(
              (KvRequest.Write) write(answers.size(), 1), options, flushes::add));
    }
    flushes.forEach(Runnable::run);
    return answers;
  }

  private CompletableFuture<KvAnswer> executeCombined(KvRequest write) {
    return router.executeCombined((KvRequest.Write) write, CallOptions.DEFAULT, Runnable::run);
  }
}
