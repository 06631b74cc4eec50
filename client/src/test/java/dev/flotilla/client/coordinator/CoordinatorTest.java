package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Tick;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** Which transactions a router admits, in which order they start, and how it closes. */
class CoordinatorTest extends TxnScene {
  private static Command put(String key, int valueBytes) {
    Put.Builder put = Put.newBuilder().setKey(bytes(key));
    return Command.newBuilder()
        .setPut(put.setValue(ByteString.copyFrom(new byte[valueBytes])))
        .build();
  }

  private void commitWithALockOnY() {
    take("prepare", 2).answer(ok(1).addLocks(lock(Y, 5)));
    take("commit", 1).answer(ok(1, 1).addLocks(lock(Y, 5)));
  }

  private void assertRefused(List<Command> ops, int op, FailureCode code, String cause) {
    KvAnswer.OpFailed refusal = opFailed(txn(ops.toArray(Command[]::new)));

    assertThat(refusal.op()).isEqualTo(op);
    assertThat(((KvAnswer.Failed) refusal.cause()).code()).isEqualTo(code);
    assertThat(((KvAnswer.Failed) refusal.cause()).message()).contains(cause);
    assertThat(sent()).isEmpty();
  }

  @Test
  void anInvalidTransactionIsRefusedWithTheOperationIndexAndCause() {
    Command tick = Command.newBuilder().setTick(Tick.getDefaultInstance()).build();
    Command.Builder restored = put(Y, 1).toBuilder();
    restored.getPutBuilder().setRestoredRevision(5);

    assertRefused(Collections.nCopies(1_001, add(X)), 1_000, FailureCode.TOO_LARGE, "1001");
    assertRefused(Collections.nCopies(5, put(X, 1 << 20)), 4, FailureCode.TOO_LARGE, "4718592");
    assertRefused(List.of(add(X), tick), 1, FailureCode.BAD_REQUEST, "probe");
    assertRefused(List.of(add(X), add("")), 1, FailureCode.BAD_REQUEST, "the key is empty");
    assertRefused(List.of(restored.build()), 0, FailureCode.BAD_REQUEST, "revision");
  }

  @Test
  void aLargeValueIsAllowedAndItsStepIsFlaggedLarge() {
    Command largest = put(X, ValueLimits.MAX_BYTES);
    assertRefused(List.of(largest, largest), 1, FailureCode.TOO_LARGE, "4718592");

    var unused = txn(largest);

    Command step = take("commit", 1).command();
    assertThat(step.getCommit().getPart().getLarge()).isTrue();
  }

  @Test
  void transactionsExactlyAtTheLimitsAreValid() {
    assertThat(new KvRequest.Txn(Collections.nCopies(1_000, add(X))).validate()).isNull();
    assertThat(new KvRequest.Txn(Collections.nCopies(16_384, add(X)), 1, true).validate()).isNull();
    assertThat(new KvRequest.Txn(List.of(put("k", TxnLimits.MAX_BYTES - 1))).validate()).isNull();
    assertThat(numbers(txn())).isEmpty();
  }

  @Test
  void theFingerprintCoversEveryFieldAndTheOrderButNoEmptyCondition() {
    Command.Builder empty = put(X, 1).toBuilder();
    empty.getPutBuilder().setCondition(Condition.getDefaultInstance());
    Command.Builder ifAbsent = put(X, 1).toBuilder();
    ifAbsent.getPutBuilder().setCondition(Conditions.changeRevisionIs(0));

    assertThat(TxnFingerprint.of(List.of(empty.setSeq(3).build())))
        .isEqualTo(TxnFingerprint.of(List.of(put(X, 1))));
    assertThat(
            Stream.of(
                    List.of(put(X, 1)),
                    List.of(put(X, 2)),
                    List.of(put(X, 0)),
                    List.of(get(X)),
                    List.of(ifAbsent.build()),
                    List.of(add(X), add(Y)),
                    List.of(add(Y), add(X)))
                .map(TxnFingerprint::of))
        .doesNotHaveDuplicates();
  }

  @Test
  void theFingerprintIsAFixedFormat() {
    CRC32C expected = new CRC32C();
    expected.update(new byte[] {0, 0, 0, 0, 5, 0x0a, 1, 'k', 0x10, 2});

    assertThat(TxnFingerprint.of(List.of(add("k")))).isEqualTo((int) expected.getValue());
  }

  @Test
  void theNextAttemptOnALockedKeyStartsWhenResolveIsAnswered() {
    var unused = txn(add(X), add(Y));
    unused = txn(add(Z), add(Y));
    unused = txn(add(Y), add(Y2));
    commitWithALockOnY();
    pass(100);
    assertThat(sent()).containsExactly("resolve 2");
    take("resolve", 2).answer(ok());

    assertThat(sent()).containsExactly("prepare 2");
    assertThat(events).filteredOn("queued"::equals).hasSize(2);
  }

  @Test
  void transactionsThatShareOnlyTheirFirstKeyRunTogether() {
    var unused = txn(add(X), add(Y));
    unused = txn(add(X), add(Z));
    unused = txn(add(X), add(X2));

    assertThat(sent()).containsExactly("prepare 2", "prepare 3", "commit 1");
  }

  @Test
  void aTransactionCountsAgainstTheLimitUntilItsLocksAreEnded() {
    router = router(RouterOptions.defaults().withMaxInFlightPerGroup(1));
    for (int i = 0; i < 4; i++) {
      assertThat(txn(add(X), add(Y))).isNotDone();
    }
    commitWithALockOnY();
    assertThat(failure(txn(add(X), add(Y)))).isEqualTo("OVERLOADED not_applied");
    take("resolve", 2).answer(ok());

    assertThat(txn(add(X), add(Y))).isNotDone();
  }

  @Test
  void theBytesOfWaitingTransactionsAreLimited() {
    Command large = put(X, TxnLimits.LEGACY_MAX_BYTES - 1_000);
    List<CompletableFuture<KvAnswer>> answers =
        Stream.generate(() -> txn(large, add(Y))).limit(65).toList();

    assertThat(answers.subList(0, 63)).noneMatch(CompletableFuture::isDone);
    assertThat(failure(answers.getLast())).isEqualTo("OVERLOADED not_applied");
  }

  @Test
  void closingFinishesRunningTransactionsAndRejectsQueuedAndNewOnes() {
    CompletableFuture<KvAnswer> running = txn(add(X), add(Y));
    CompletableFuture<KvAnswer> queued = txn(add(X), add(Y));
    CompletableFuture<Void> closed = router.closeTransactions();
    assertThat(failure(txn(add(Z)))).isEqualTo("UNAVAILABLE not_applied");
    commitWithALockOnY();
    take("resolve", 2).answer(ok());

    assertThat(numbers(running)).hasSize(2);
    assertThat(failure(queued)).isEqualTo("UNAVAILABLE not_applied");
    assertThat(sent()).containsExactly("forget 1");
    assertThat(closed).isNotDone();
    take("forget", 1).answer(ok());
    assertThat(closed).isCompleted();
  }

  @Test
  void aRouterWithoutTransactionsClosesAtOnce() {
    assertThat(router.closeTransactions()).isCompleted();
  }
}
