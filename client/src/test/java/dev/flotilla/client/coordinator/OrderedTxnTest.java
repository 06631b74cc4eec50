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
  private static final Claim CLAIM = Claim.newBuilder().setStart(5).setOwner(9).build();

  private CompletableFuture<KvAnswer> ordered(Command... ops) {
    return router.execute(Txn.ordered(List.of(ops), CLAIM), CallOptions.DEFAULT);
  }

  @Test
  void theNextOneFollowsTheResolveWithoutWaitingForItsAnswer() {
    var unused = ordered(add(X), add(Y)).thenCompose(first -> ordered(add(X), add(Y)));
    take("prepare", 2).answer(ok(1).addLocks(lock(Y, 5)));
    take("commit", 1).answer(ok(1).addLocks(lock(Y, 5)));

    assertThat(sent()).containsExactly("resolve 2", "prepare 2");
  }

  @Test
  void aClaimedCommitHasNoEffectAndDropsItsLocks() {
    CompletableFuture<KvAnswer> answer = ordered(add(X), add(Y));
    take("prepare", 2).answer(ok(1).addLocks(lock(Y, 5)));
    Step commit = take("commit", 1);
    commit.answer(status(Status.STATUS_CLAIMED));

    assertThat(commit.command().getCommit().getClaim()).isEqualTo(CLAIM);
    assertThat(answer).isCompletedWithValue(new KvAnswer.KeyReserved(1, 1));
    assertThat(take("resolve", 2).command().getResolve().getLocksList())
        .containsExactly(lock(Y, 0));
  }

  @Test
  void aClaimedPrepareDropsTheOtherLocksAndThoseOfAnEarlierCopy() {
    CompletableFuture<KvAnswer> answer = ordered(add(X), add(Y), add(Z));
    take("prepare", 3).answer(ok(1).addLocks(lock(Z, 5)));
    take("prepare", 2).lose();
    Step prepare = take("prepare", 2);
    prepare.answer(status(Status.STATUS_CLAIMED));

    assertThat(prepare.command().getPrepare().getClaim()).isEqualTo(CLAIM);
    assertThat(answer).isCompletedWithValue(new KvAnswer.KeyReserved(2, 1));
    assertThat(sent()).containsExactly("resolve 2", "resolve 3");
  }

  @Test
  void aCommitInDoubtAsksTheSessionWithoutItsClaim() {
    CompletableFuture<KvAnswer> answer = ordered(add(X));
    Step first = take("commit", 1);
    first.lose();
    take("commit", 1).answer(status(Status.STATUS_CLAIMED));
    Step last = take("commit", 1);
    last.answer(ok().setResultsOmitted(true));

    Command.Builder same = first.command().toBuilder();
    same.getCommitBuilder().clearClaim();
    assertThat(last.command()).isEqualTo(same.build());
    assertThat(numbers(answer)).isEmpty();
  }

  @Test
  void anAttemptAfterOneInDoubtHasNoClaim() {
    var unused = ordered(add(X), add(X2));
    take("commit", 1).lose();
    move(X2, 2);
    take("commit", 1).answer(status(Status.STATUS_WRONG_SHARD));

    assertThat(take("prepare", 2).command().getPrepare().hasClaim()).isFalse();
  }

  @Test
  void oneThatItsCallerMayHaveSentBeforeHasNoClaim() {
    CallOptions numbered = new CallOptions(0, CallOptions.CallerIdentity.of("app", 1, 0));
    var unused = router.execute(Txn.ordered(List.of(add(X)), CLAIM), numbered);

    assertThat(take("commit", 1).command().getCommit().hasClaim()).isFalse();
  }
}
