package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Transactions without writes. */
class SnapshotCallTest extends TxnScene {
  private static QueryResult.Builder stamp(long stamp) {
    return QueryResult.newBuilder().setStatus(Status.STATUS_OK).addStamps(stamp);
  }

  private static QueryResult.Builder read(long number, long stamp) {
    return stamp(stamp).setEvaluated(ok(number));
  }

  private static QueryResult.Builder value(int bytes) {
    CommandResult.Builder found =
        status(Status.STATUS_OK).setValue(ByteString.copyFrom(new byte[bytes]));
    return stamp(1).setEvaluated(ok().addResults(found));
  }

  private void round(QueryResult.Builder ofFirst, QueryResult.Builder ofSecond) {
    take("query", 1).answer(ofFirst);
    take("query", 2).answer(ofSecond);
  }

  @Test
  void oneGroupIsReadOnce() {
    CompletableFuture<KvAnswer> answer = txn(get(X));
    take("query", 1).answer(read(7, 1));

    assertThat(numbers(answer)).containsExactly(7L);
    assertThat(events).containsExactly("snapshot applied");
  }

  @Test
  void theSecondRoundBeginsWhenAllGroupsHaveAnsweredTheFirst() {
    CompletableFuture<KvAnswer> answer = txn(get(Y), get(X));
    take("query", 1).answer(read(10, 1));
    assertThat(sent()).containsExactly("query 2");
    take("query", 2).answer(read(20, 2));
    assertThat(answer).isNotDone();
    assertThat(received).hasSize(2).allMatch(step -> step.query().getSnapshot().getStampsOnly());
    round(stamp(1), stamp(2));

    assertThat(numbers(answer)).containsExactly(20L, 10L);
  }

  @Test
  void afterAChangeEverythingIsReadAgain() {
    CompletableFuture<KvAnswer> answer = txn(get(X), get(Y));
    round(read(10, 1), read(20, 2));
    round(stamp(1), stamp(3));
    round(read(11, 4), read(21, 3));
    round(stamp(4), stamp(3));

    assertThat(numbers(answer)).containsExactly(11L, 21L);
  }

  @Test
  void afterTwoFailedValidationsASnapshotTakesLocksAndStoresNothing() {
    CompletableFuture<KvAnswer> answer = txn(get(X), get(Y));
    for (int i = 0; i < 2; i++) {
      round(read(10, 1), read(20, 2));
      round(stamp(9), stamp(2));
    }
    take("prepare", 2).answer(ok(22).addLocks(lock(Y, 5)));
    Step commit = take("commit", 1);
    commit.answer(ok(12));

    assertThat(commit.command().getCommit().getKeep()).isEqualTo(Keep.KEEP_NOTHING);
    assertThat(commit.command().getCommit().getLocksList()).containsExactly(lock(Y, 5));
    assertThat(commit.command().getSeq()).isZero();
    assertThat(numbers(answer)).containsExactly(12L, 22L);
    assertThat(take("resolve", 2).command().getResolve().getLocksList())
        .containsExactly(lock(Y, 0));
    assertThat(events).endsWith("locking_snapshot applied");
  }

  @Test
  void aKeyThatIsAlwaysLockedLeadsToLocksAndNeverToAnUnknownOutcome() {
    CompletableFuture<KvAnswer> answer = txn(get(X), get(Y));
    QueryResult.Builder locked =
        QueryResult.newBuilder()
            .setStatus(Status.STATUS_SLOT_MOVING)
            .setLocked(lockedKey(Y, OLDER, 1));
    long start = time.millis();
    while (!sent().contains("prepare 2")) {
      round(read(10, 1), locked);
    }
    assertThat(time.millis() - start).isBetween(50L, 100L);
    take("prepare", 2).answer(ok(22).addLocks(lock(Y, 5)));
    take("commit", 1);
    pass(5_000);

    assertThat(failure(answer)).isEqualTo("TIMEOUT not_applied");
    assertThat(sent()).containsExactly("resolve 2");
  }

  @Test
  void aSlotMoveInTheSecondRoundRestartsTheSnapshotAtTheNewOwners() {
    CompletableFuture<KvAnswer> answer = txn(get(X), get(Y));
    round(read(10, 1), read(20, 2));
    move(Y, 1);
    round(stamp(1), QueryResult.newBuilder().setStatus(Status.STATUS_WRONG_SHARD));
    take("query", 1).answer(stamp(1).addStamps(2).setEvaluated(ok(11, 21)));

    assertThat(numbers(answer)).containsExactly(11L, 21L);
  }

  @Test
  void aFailedConditionEndsTheSnapshotAfterOneRound() {
    CompletableFuture<KvAnswer> answer = txn(get(X), get(Y));
    round(
        read(10, 1),
        stamp(2)
            .setEvaluated(status(Status.STATUS_CONDITION_FAILED).setFailedOp(1).setRevision(4)));

    assertThat(opFailed(answer))
        .isEqualTo(new KvAnswer.OpFailed(2, 1, 1, new KvAnswer.ConditionFailed(2, 1, 4)));
  }

  @Test
  void largeValuesAreAskedForOnlyWhenSmallOnesDoNotSuffice() {
    CompletableFuture<KvAnswer> answer = txn(get(X));
    Step small = take("query", 1);
    small.answer(stamp(1).setEvaluated(status(Status.STATUS_VALUE_TOO_LARGE).setFailedOp(0)));
    Step large = take("query", 1);
    large.answer(value(20_000));

    assertThat(Stream.of(small, large))
        .extracting(step -> step.query().getSnapshot().getPart().getMaxValueBytes())
        .containsExactly(KvRequest.SMALL_RESPONSE_BYTES, TxnLimits.MAX_BYTES);
    assertThat(((KvAnswer.Committed) answer.join()).answer(0, get(X)))
        .isInstanceOfSatisfying(
            KvAnswer.Found.class, found -> assertThat(found.valueBytes()).isEqualTo(20_000));
  }

  @Test
  void theLimitOfValuesHoldsForAllGroupsTogether() {
    KvRequest.Txn txn = new KvRequest.Txn(List.of(get(X), get(Y))).withMaxValueBytes(100);
    CompletableFuture<KvAnswer> answer = router.execute(txn, CallOptions.DEFAULT);
    round(value(60), value(41));
    round(stamp(1), stamp(1));

    assertThat(opFailed(answer).op()).isOne();
    assertThat(txn.needsHigherLimit(answer.join())).isTrue();
    assertThat(txn.withMaxValueBytes(TxnLimits.MAX_BYTES).needsHigherLimit(answer.join()))
        .isFalse();
  }
}
