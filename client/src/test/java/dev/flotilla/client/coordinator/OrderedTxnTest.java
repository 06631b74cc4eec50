package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest.Txn;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests transactions that are ordered by their caller and yield to key reservations ("claims" on
 * the wire).
 */
class OrderedTxnTest extends TxnScene {
  private static final int GROUP_OF_X = 1;
  private static final int GROUP_OF_Y = 2;
  private static final int GROUP_OF_Z = 3;
  private static final long TERM = 1;
  private static final long SUM = 1;
  private static final long LOCK_NUMBER = 5;
  private static final Claim CLAIM = Claim.newBuilder().setStart(5).setOwner(9).build();

  private CompletableFuture<KvAnswer> ordered(Command... ops) {
    return router.execute(Txn.ordered(List.of(ops), CLAIM), CallOptions.DEFAULT);
  }

  @Test
  void theNextTransactionFollowsTheResolveWithoutWaitingForItsAnswer() {
    var unused = ordered(add(X), add(Y)).thenCompose(first -> ordered(add(X), add(Y)));
    take("prepare", GROUP_OF_Y).answer(ok(SUM).addLocks(lock(Y, LOCK_NUMBER)));
    take("commit", GROUP_OF_X).answer(ok(SUM).addLocks(lock(Y, LOCK_NUMBER)));

    assertThat(sent()).containsExactly("resolve 2", "prepare 2");
  }

  @Test
  void aCommitOfAReservedKeyHasNoEffectAndDropsItsLocks() {
    CompletableFuture<KvAnswer> answer = ordered(add(X), add(Y));
    take("prepare", GROUP_OF_Y).answer(ok(SUM).addLocks(lock(Y, LOCK_NUMBER)));
    Step commit = take("commit", GROUP_OF_X);
    commit.answer(status(Status.STATUS_CLAIMED));

    assertThat(commit.command().getCommit().getClaim()).isEqualTo(CLAIM);
    assertThat(answer).isCompletedWithValue(new KvAnswer.KeyReserved(GROUP_OF_X, TERM));
    assertThat(take("resolve", GROUP_OF_Y).command().getResolve().getLocksList())
        .containsExactly(lock(Y, /* number= */ 0));
  }

  @Test
  void aPrepareOfAReservedKeyDropsTheOtherLocksAndThoseOfAnEarlierCopy() {
    CompletableFuture<KvAnswer> answer = ordered(add(X), add(Y), add(Z));
    take("prepare", GROUP_OF_Z).answer(ok(SUM).addLocks(lock(Z, LOCK_NUMBER)));
    take("prepare", GROUP_OF_Y).lose();
    Step prepare = take("prepare", GROUP_OF_Y);
    prepare.answer(status(Status.STATUS_CLAIMED));

    assertThat(prepare.command().getPrepare().getClaim()).isEqualTo(CLAIM);
    assertThat(answer).isCompletedWithValue(new KvAnswer.KeyReserved(GROUP_OF_Y, TERM));
    assertThat(sent()).containsExactly("resolve 2", "resolve 3");
  }

  @Test
  void anInDoubtCommitThatMeetsAClaimIsResentWithoutItsOwnClaim() {
    CompletableFuture<KvAnswer> answer = ordered(add(X));
    Step first = take("commit", GROUP_OF_X);
    first.lose();
    take("commit", GROUP_OF_X).answer(status(Status.STATUS_CLAIMED));
    Step last = take("commit", GROUP_OF_X);
    last.answer(ok().setResultsOmitted(true));

    Command.Builder same = first.command().toBuilder();
    same.getCommitBuilder().clearClaim();
    assertThat(last.command()).isEqualTo(same.build());
    assertThat(numbers(answer)).isEmpty();
  }

  @Test
  void anAttemptAfterOneInDoubtHasNoClaim() {
    var unused = ordered(add(X), add(X2));
    take("commit", GROUP_OF_X).lose();
    move(X2, GROUP_OF_Y);
    take("commit", GROUP_OF_X).answer(status(Status.STATUS_WRONG_SHARD));

    assertThat(take("prepare", GROUP_OF_Y).command().getPrepare().hasClaim()).isFalse();
  }

  @Test
  void aTransactionThatItsCallerMayHaveSentBeforeHasNoClaim() {
    CallOptions numbered =
        new CallOptions(0, CallOptions.CallerIdentity.of("app", /* seq= */ 1, /* ackedBelow= */ 0));
    var unused = router.execute(Txn.ordered(List.of(add(X)), CLAIM), numbered);

    assertThat(take("commit", GROUP_OF_X).command().getCommit().hasClaim()).isFalse();
  }
}
