package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.call.FakeNodes;
import dev.flotilla.client.routing.call.RouterInternals;
import dev.flotilla.client.routing.call.RouterScene;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The steps of a transaction that writes, and the rules of its coordinator. */
class TxnCallTest extends TxnScene {
  /** Lets group 2 lock Y with the number 5, and returns the Commit that follows. */
  private Step prepared() {
    take("prepare", 2).answer(ok(20).addLocks(lock(Y, 5)));
    return take("commit", 1);
  }

  private List<SlotLock> resolvedAt(int group) {
    Step resolve = take("resolve", group);
    resolve.answer(ok());
    return resolve.command().getResolve().getLocksList();
  }

  private static Attempt idOf(Step step) {
    return step.command().hasPrepare()
        ? step.command().getPrepare().getAttempt()
        : step.command().getCommit().getAttempt();
  }

  @Test
  void oneGroupNeedsOneCommand() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(X2));
    take("commit", 1).answer(ok(1, 2));
    pass(1_000);

    assertThat(numbers(answer)).containsExactly(1L, 2L);
    assertThat(sent()).isEmpty();
    assertThat(events).containsExactly("attempt", "one_group applied");
  }

  @Test
  void severalGroupsPrepareTogetherAndTheCallerIsAnsweredAtCommit() {
    CompletableFuture<KvAnswer> answer = txn(add(Y), add(Z), add(X), add(Y2), add(Z));
    assertThat(sent()).containsExactly("prepare 3", "prepare 1");
    take("prepare", 1).answer(ok(2).addLocks(lock(X, 7)));
    Step prepare = take("prepare", 3);
    assertThat(prepare.command().getPrepare().getPart().getPositionsList()).containsExactly(1, 4);
    assertThat(sent()).isEmpty();
    prepare.answer(ok(1, 4).addLocks(lock(Z, 8)));

    Step step = take("commit", 2);
    Commit commit = step.command().getCommit();
    assertThat(commit.getAttempt().getAnchorSlot()).isEqualTo(slot(Y));
    assertThat(commit.getPart().getOpsList()).containsExactly(add(Y), add(Y2));
    assertThat(commit.getLocksList()).containsExactlyInAnyOrder(lock(X, 7), lock(Z, 8));
    assertThat(commit.getPreparedList())
        .extracting(CommandResult::getNumber)
        .containsExactly(1L, 2L, 4L);
    step.answer(ok(0, 1, 2, 3, 4).addAllLocks(commit.getLocksList()));
    assertThat(numbers(answer)).containsExactly(0L, 1L, 2L, 3L, 4L);

    assertThat(resolvedAt(1)).containsExactly(lock(X, 7));
    pass(200);
    assertThat(sent()).as("no Forget before all have confirmed").containsExactly("resolve 3");
    assertThat(resolvedAt(3)).containsExactly(lock(Z, 8));
    assertThat(take("forget", 2).command().getForget().getAttemptsList())
        .containsExactly(commit.getAttempt());
    assertThat(events).containsExactly("attempt", "several_groups applied");
  }

  @Test
  void forgetCommandsOfSeveralTransactionsAreBatched() {
    for (int i = 0; i < 3; i++) {
      var unused = txn(add(X), add(Y));
      prepared().answer(ok(1, 2).addLocks(lock(Y, 5)));
      resolvedAt(2);
    }

    assertThat(take("forget", 1).command().getForget().getAttemptsCount()).isEqualTo(3);
  }

  @Test
  void aDecisionStaysIfAResolveIsNeverConfirmed() {
    var unused = txn(add(X), add(Y));
    prepared().answer(ok(1, 2).addLocks(lock(Y, 5)));
    for (int i = 0; i < 100; i++) {
      assertThat(sent()).doesNotContain("forget 1");
      if (!received.isEmpty()) {
        received.removeFirst().answer(status(Status.STATUS_SLOT_MOVING));
      }
      pass(50);
    }

    assertThat(sent()).as("it has left the rest to the resolver").isEmpty();
    assertThat(time.pending()).isZero();
  }

  @Test
  void aPrepareFailureIsRecordedAtTheAnchorBeforeItIsReturned() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y), add(Z));
    CommandResult.Builder failure = status(Status.STATUS_OUT_OF_BOUNDS).setFailedOp(2).setNumber(9);
    take("prepare", 2).answer(ok(1).addLocks(lock(Y, 5)));
    take("prepare", 3).answer(failure);
    Step commit = take("commit", 1);
    assertThat(commit.command().getCommit().getFailure()).isEqualTo(failure.build());
    assertThat(commit.command().getCommit().getLocksList()).isEmpty();
    commit.answer(failure);

    assertThat(opFailed(answer))
        .isEqualTo(new KvAnswer.OpFailed(1, 1, 2, new KvAnswer.OutOfBounds(1, 1, 0, 9)));
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));
    assertThat(sent()).as("group 3 has no lock").isEmpty();
  }

  @Test
  void aRetryThatFailsBecauseOfItsFirstTryGetsThatTrysAnswer() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    take("prepare", 2).answer(status(Status.STATUS_OUT_OF_BOUNDS).setFailedOp(1));
    take("commit", 1).answer(ok(1, 0));

    assertThat(numbers(answer)).containsExactly(1L, 0L);
  }

  @Test
  void aCommitReplyWithoutADecisionForThisAttemptDropsItsLocks() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared().answer(ok(1, 19));

    assertThat(numbers(answer)).as("the session's results").containsExactly(1L, 19L);
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));
    pass(1_000);
    assertThat(sent()).isEmpty();
  }

  @Test
  void aCommitWithoutAnAnswerIsUnknownAndKeepsTheLocks() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared();
    pass(10_000);

    assertThat(failure(answer)).isEqualTo("TIMEOUT unknown");
    assertThat(sent()).isEmpty();
  }

  @Test
  void aRefusalAfterAnInDoubtCommitKeepsTheLocksAndEndsAsUnknown() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared().lose();
    answerUntilDone(
        answer,
        step -> {
          assertThat(step.name()).isEqualTo("commit");
          step.answer(lockedBy(X, OLDER));
        });

    assertThat(failure(answer)).isEqualTo("TIMEOUT unknown");
    assertThat(sent()).isEmpty();
  }

  @Test
  void anInDoubtCommitKeepsTheOutcomeUnknownInLaterAttempts() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared().lose();
    take("commit", 1).answer(status(Status.STATUS_FENCED).setFence(YOUNGER));
    answerUntilDone(
        answer,
        step -> {
          assertThat(step.name()).isEqualTo("prepare");
          step.answer(lockedBy(Y, OLDER));
        });

    assertThat(failure(answer)).isEqualTo("TIMEOUT unknown");
  }

  @Test
  void anInDoubtCommitIsResolvedByResendingIt() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    Step first = prepared();
    first.lose();
    Step second = take("commit", 1);
    second.answer(ok(1, 20).addLocks(lock(Y, 5)));

    assertThat(second.command()).isEqualTo(first.command());
    assertThat(numbers(answer)).containsExactly(1L, 20L);
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 5));
  }

  @Test
  void aCommitThatIsCertainlyRefusedDropsTheLocks() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared().onReply().accept(FakeNodes.refused(ErrorCode.ERROR_CODE_DISK_FULL, null));

    assertThat(failure(answer)).isEqualTo("UNAVAILABLE not_applied");
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));
  }

  @Test
  void aPrepareWithoutAnAnswerHasNoEffectAndItsLocksAreDropped() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    take("prepare", 2);
    pass(5_000);

    assertThat(failure(answer)).isEqualTo("TIMEOUT not_applied");
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));
  }

  @Test
  void aPrepareBlockedByItsOwnDuplicateStartsANewAttempt() {
    var unused = txn(add(X), add(Y));
    Step first = take("prepare", 2);
    CommandResult.Builder own = lockedBy(Y, 0);
    own.getLockedBuilder().setAttempt(idOf(first));
    first.answer(own);

    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));
    assertThat(idOf(take("prepare", 2)).getRandom()).isNotEqualTo(idOf(first).getRandom());
  }

  @Test
  void afterAFenceTheNextAttemptHasAHigherBallotAndTheSameNumber() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    Step first = prepared();
    first.answer(status(Status.STATUS_FENCED).setFence(YOUNGER));
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));
    Step second = prepared();

    assertThat(idOf(second).getBallot()).isEqualTo(YOUNGER + 1);
    assertThat(second.command().toBuilder().clearCommit().build())
        .isEqualTo(first.command().toBuilder().clearCommit().build());
    assertThat(RouterInternals.lowestInFlight(router, slot(X))).isOne();
    second.answer(ok(1, 2));
    assertThat(answer).isCompleted();
    assertThat(RouterInternals.lowestInFlight(router, slot(X))).isEqualTo(2);

    var unused = txn(add(X), add(Z));
    assertThat(idOf(take("prepare", 3)).getBallot()).as("the clock follows").isGreaterThan(YOUNGER);
  }

  @Test
  void anOlderTransactionKeepsItsLocksForASecondWhileBlocked() {
    var unused = txn(add(X), add(Y), add(Z));
    Step first = take("prepare", 2);
    first.answer(ok(1).addLocks(lock(Y, 5)));
    long start = time.millis();
    int asked = 0;
    for (; !sent().contains("resolve 2"); asked++) {
      Step again = take("prepare", 3);
      assertThat(idOf(again)).isEqualTo(idOf(first));
      assertThat(sent()).isEmpty();
      again.answer(lockedBy(Z, YOUNGER));
    }

    assertThat(time.millis() - start).isBetween(1_000L, 1_100L);
    assertThat(asked).isBetween(10, 60);
  }

  @Test
  void aYoungerTransactionDropsItsLocksAndRetriesWithTheSameBallot() {
    var unused = txn(add(X), add(Y));
    Step commit = prepared();
    commit.answer(lockedBy(X, OLDER));
    pass(100);
    assertThat(sent()).containsExactly("resolve 2");
    assertThat(resolvedAt(2)).containsExactly(lock(Y, 0));

    assertThat(idOf(take("prepare", 2)).getBallot()).isEqualTo(idOf(commit).getBallot());
  }

  @Test
  void aKeyThatStaysLockedIsNamedAtTheDeadline() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    long start = time.millis();
    answerUntilDone(answer, step -> step.answer(lockedBy(Y, OLDER)));

    assertThat(failure(answer)).isEqualTo("KEY_LOCKED not_applied");
    assertThat(RouterScene.failed(answer).message()).contains("operation 1");
    assertThat(time.millis() - start).isGreaterThanOrEqualTo(4_750);
    assertThat(events).contains("key_locked").endsWith("several_groups not_applied");
  }

  @Test
  void aPartFollowsItsSlotsWhileTheyStayTogether() {
    var unused = txn(add(X), add(Y));
    Step first = take("prepare", 2);
    first.answer(status(Status.STATUS_SLOT_MOVING));
    move(Y, 3);

    assertThat(take("prepare", 3).command()).isEqualTo(first.command());
  }

  @Test
  void aPartThatAMoveHasSplitGetsANewAttemptWithTheSameFingerprint() {
    var unused =
        router.execute(
            new KvRequest.Txn(List.of(add(X), add(X2))),
            new CallOptions(0, CallerIdentity.of("caller", 9, 0)));
    Step first = take("commit", 1);
    move(X2, 2);
    first.answer(status(Status.STATUS_WRONG_SHARD));
    Step second = prepared();

    assertThat(second.command().getCommit().getPart().getOpsList()).containsExactly(add(X));
    assertThat(second.command().getSeq()).isEqualTo(first.command().getSeq());
    assertThat(second.command().getCommit().getFingerprint())
        .isEqualTo(first.command().getCommit().getFingerprint())
        .isEqualTo(TxnFingerprint.of(List.of(add(X), add(X2))));
  }

  @Test
  void aResolveThatAMoveHasSplitGoesToBothOwners() {
    var unused = txn(add(X), add(Y), add(Y2));
    List<SlotLock> locks = List.of(lock(Y, 5), lock(Y2, 6));
    take("prepare", 2).answer(ok(1, 2).addAllLocks(locks));
    take("commit", 1).answer(ok(0, 1, 2).addAllLocks(locks));
    move(Y2, 3);
    take("resolve", 2).answer(status(Status.STATUS_WRONG_SHARD));

    assertThat(resolvedAt(2)).containsExactly(lock(Y, 5));
    assertThat(resolvedAt(3)).containsExactly(lock(Y2, 6));
    take("forget", 1);
  }

  @Test
  void anExpiredSessionIsUnknownOnlyIfTheCallerMayHaveSentTheNumberBefore() {
    CompletableFuture<KvAnswer> own = txn(add(X));
    take("commit", 1).answer(status(Status.STATUS_SESSION_EXPIRED));
    CallOptions numbered = new CallOptions(0, CallerIdentity.of("caller", 9, 0));
    CompletableFuture<KvAnswer> callers =
        router.execute(new KvRequest.Txn(List.of(add(X))), numbered);
    Step commit = take("commit", 1);
    commit.answer(status(Status.STATUS_SESSION_EXPIRED));

    assertThat(commit.command().getSeq()).isEqualTo(9);
    assertThat(failure(own)).isEqualTo("OVERLOADED not_applied");
    assertThat(failure(callers)).isEqualTo("SESSION_EXPIRED unknown");
  }

  @Test
  void aCommitWhoseSessionExpiredIsUnknownAndKeepsItsLocks() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared().answer(status(Status.STATUS_SESSION_EXPIRED).addLocks(lock(Y, 5)));

    assertThat(failure(answer)).isEqualTo("SESSION_EXPIRED unknown");
    assertThat(sent()).isEmpty();
  }

  @Test
  void ifOnlyTheOutcomeIsKeptTheRouterMergesTheResults() {
    KvRequest.Txn txn = new KvRequest.Txn(List.of(add(X), add(Y), add(X)), 1, true);
    CompletableFuture<KvAnswer> fresh = router.execute(txn, CallOptions.DEFAULT);
    Step commit = prepared();
    commit.answer(ok(1, 2));
    resolvedAt(2);
    CompletableFuture<KvAnswer> repeated = router.execute(txn, CallOptions.DEFAULT);
    prepared().answer(ok().setResultsOmitted(true));

    assertThat(commit.command().getCommit().getKeep()).isEqualTo(Keep.KEEP_OUTCOME);
    assertThat(commit.command().getCommit().getPreparedList()).isEmpty();
    assertThat(numbers(fresh)).containsExactly(1L, 20L, 2L);
    assertThat(numbers(repeated)).isEmpty();
  }

  @Test
  void anAnswerThatDoesNotFitTheCommitIsUnknownAndDropsNothing() {
    CompletableFuture<KvAnswer> answer = txn(add(X), add(Y));
    prepared().answer(ok(1));

    assertThat(failure(answer)).isEqualTo("INTERNAL unknown");
    assertThat(sent()).isEmpty();
  }
}
