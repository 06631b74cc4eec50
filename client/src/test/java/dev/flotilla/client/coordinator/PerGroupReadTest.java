package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Txn;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests reads that query each group once, and the key reservations (claims) that reads make. */
class PerGroupReadTest extends TxnScene {
  private static final Claim CLAIM = Claim.newBuilder().setStart(5).setOwner(9).build();

  private CompletableFuture<KvAnswer> loose(Command... reads) {
    return router.execute(Txn.perGroupRead(List.of(reads), CLAIM), CallOptions.DEFAULT);
  }

  private static Command withParts(String key, int parts) {
    Command.Builder read = get(key).toBuilder();
    read.getReadBuilder().setAnyType(true).addAllParts(LongStream.range(0, parts).boxed().toList());
    return read.build();
  }

  private static QueryResult.Builder read(CommandResult.Builder evaluated) {
    return QueryResult.newBuilder().setStatus(Status.STATUS_OK).setEvaluated(evaluated);
  }

  private static QueryResult.Builder locked(String key) {
    return QueryResult.newBuilder()
        .setStatus(Status.STATUS_SLOT_MOVING)
        .setLocked(lockedKey(key, OLDER, 1));
  }

  private static int limitOf(Step step) {
    return step.query().getSnapshot().getPart().getMaxValueBytes();
  }

  @Test
  void eachGroupIsAskedOnceWithTheClaim() {
    CompletableFuture<KvAnswer> answer = loose(get(Y), get(X), get(Y2));
    assertThat(received)
        .extracting(step -> step.query().getSnapshot())
        .allMatch(read -> read.getLoose() && read.getClaim().equals(CLAIM));
    take("query", 1).answer(read(ok(10)));
    take("query", 2).answer(read(ok(20, 21)));

    assertThat(numbers(answer)).containsExactly(20L, 10L, 21L);
    assertThat(sent()).isEmpty();
  }

  @Test
  void onlyTheGroupWithALockIsAskedAgain() {
    CompletableFuture<KvAnswer> answer = loose(get(X), get(Y));
    take("query", 1).answer(read(ok(10)));
    take("query", 2).answer(locked(Y));
    take("query", 2).answer(read(ok(21)));

    assertThat(numbers(answer)).containsExactly(10L, 21L);
    assertThat(sent()).isEmpty();
  }

  @Test
  void aPartIsDividedWhenOneOfItsSlotsHasMoved() {
    CompletableFuture<KvAnswer> answer = loose(get(Y), get(X), get(Y2));
    take("query", 1).answer(read(ok(10)));
    move(Y2, 3);
    take("query", 2).answer(QueryResult.newBuilder().setStatus(Status.STATUS_WRONG_SHARD));
    take("query", 2).answer(read(ok(20)));
    take("query", 3).answer(read(ok(30)));

    assertThat(numbers(answer)).containsExactly(20L, 10L, 30L);
  }

  @Test
  void aTruncatedAnswerIsRefetchedOnceWithTheLargeLimit() {
    CompletableFuture<KvAnswer> answer = loose(withParts(X, 2), get(Y), get(Z));
    QueryResult.Builder onePart =
        read(ok().addResults(ok().setNumber(1).addParts(StoredPart.getDefaultInstance())));
    take("query", 1).answer(onePart);
    take("query", 2).answer(read(ok().addResults(status(Status.STATUS_VALUE_TOO_LARGE))));
    take("query", 3).answer(read(ok(3)));
    assertThat(received).hasSize(2).allMatch(step -> limitOf(step) == TxnLimits.MAX_BYTES);
    take("query", 1).answer(onePart);
    take("query", 2).answer(read(ok(2)));

    assertThat(numbers(answer)).containsExactly(1L, 2L, 3L);
  }

  @Test
  void manyPartsAreAskedForWithTheLargeLimitAtOnce() {
    var unused = loose(withParts(X, 9), withParts(Y, 8));

    assertThat(limitOf(take("query", 1))).isEqualTo(TxnLimits.MAX_BYTES);
    assertThat(limitOf(take("query", 2))).isEqualTo(KvRequest.SMALL_RESPONSE_BYTES);
  }

  private Step commitAfterLocks() {
    for (int millis = 0; !sent().contains("commit 1"); millis++) {
      assertThat(millis).isLessThan(100);
      if (sent().contains("query 1")) {
        take("query", 1).answer(locked(X));
      }
      pass(1);
    }
    return take("commit", 1);
  }

  @Test
  void aKeyThatIsAlwaysLockedIsReadThroughTheLog() {
    CompletableFuture<KvAnswer> answer = loose(get(X));
    Step commit = commitAfterLocks();
    commit.answer(ok(7));

    assertThat(commit.command().getCommit().hasClaim()).as("it would end the claims").isFalse();
    assertThat(numbers(answer)).containsExactly(7L);
  }

  @Test
  void aReadThroughTheLogThatIsTooLargeFallsBackToAQuery() {
    CompletableFuture<KvAnswer> answer = loose(get(X));
    commitAfterLocks().answer(status(Status.STATUS_VALUE_TOO_LARGE).setFailedOp(0));
    take("query", 1).answer(read(ok(7)));

    assertThat(numbers(answer)).containsExactly(7L);
  }

  @Test
  void aWriteIsRefused() {
    assertThat(opFailed(loose(get(X), add(Y))).op()).isOne();
    assertThat(sent()).isEmpty();
  }

  @Test
  void aSnapshotClaimsInItsFirstRound() {
    var unused = router.execute(Txn.ordered(List.of(get(X), get(Y)), CLAIM), CallOptions.DEFAULT);
    assertThat(received).allMatch(step -> step.query().getSnapshot().getClaim().equals(CLAIM));
    take("query", 1).answer(read(ok(1)));
    take("query", 2).answer(read(ok(2)));

    assertThat(received).hasSize(2).noneMatch(step -> step.query().getSnapshot().hasClaim());
  }

  @Test
  void claimsAreEndedOnceInEachGroup() {
    CompletableFuture<KvAnswer> answer =
        router.execute(
            Txn.releaseReservations(List.of(get(X), get(Y), get(X2)), CLAIM), CallOptions.DEFAULT);
    assertThat(sent()).containsExactly("query 1", "query 2");
    assertThat(received)
        .extracting(step -> step.query().getSnapshot())
        .containsOnly(Snapshot.newBuilder().setClaim(CLAIM).setEndsClaims(true).build());
    answerUntilDone(answer, step -> step.answer(read(ok())));

    assertThat(numbers(answer)).isEmpty();
  }
}
