package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.QuotaOrders.use;
import static dev.flotilla.kv.TxnSteps.txn;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.operation.UntypedMessages;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Deletes;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Tick;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotaRefusalTest {
  private static final CommandResult REFUSAL = QuotaLimits.refusal(Commands.utf8("q/"));

  private final KvReplica replica = KvReplica.owningAll();

  @BeforeEach
  void fill() {
    replica.applyEntry(put("q/a", "12345"), put("q/b", "12345"), put("q/n", "8"));
    replica.apply(txn(TypedSteps.create("q/h", "root", TypedSteps.contents(2, "part"))));
    QuotaOrders.set(replica, QuotaOrders.full("q/"));
  }

  @AfterEach
  void close() {
    replica.close();
  }

  private Status status(Command command) {
    return replica.apply(command).getStatus();
  }

  @Test
  void onlyWritesThatAddBytesAreRefused() {
    assertThat(replica.apply(put("q/new", ""))).isEqualTo(REFUSAL);
    assertThat(replica.apply(put("q/a", "123456"))).isEqualTo(REFUSAL);
    assertThat(replica.apply(Commands.add("q/n", 2))).isEqualTo(REFUSAL);
    assertThat(REFUSAL.getMessage()).isEqualTo("the quota on 'q/' is full");
    assertThat(replica.value("q/a")).isEqualTo("12345");

    assertThat(
            List.of(
                status(put("q/a", "54321")),
                status(put("q/a", "5")),
                status(Commands.add("q/n", 1)),
                status(Commands.touch("q/b", 1_000, Commands.ALWAYS, false)),
                status(delete("q/b")),
                status(put("r/other", "x")),
                status(put("q/judged", "x").toBuilder().setPassesQuota(true).build())))
        .containsOnly(Status.STATUS_OK);
    assertThat(use(replica).getRefusedWrites()).isEqualTo(3);
  }

  @Test
  void aRetryGetsItsFirstAnswerWhateverTheQuotaIsNow() {
    assertThat(replica.apply(from(1, 1, put("q/new", "x")))).isEqualTo(REFUSAL);
    QuotaOrders.set(replica, QuotaOrders.counting("q/"));
    CommandResult written = replica.apply(from(1, 2, put("q/next", "x")));

    assertThat(replica.apply(from(1, 1, put("q/new", "x")))).isEqualTo(REFUSAL);
    QuotaOrders.set(replica, QuotaOrders.full("q/"));
    assertThat(replica.apply(from(1, 2, put("q/next", "x")))).isEqualTo(written);
    assertThat(use(replica).getRefusedWrites()).isEqualTo(1);
  }

  @Test
  void eachWriteOfABatchIsJudgedAlone() {
    Command batch = Commands.batch(0, delete("q/a"), put("q/new", "x"), put("r/new", "x"));

    assertThat(replica.apply(from(1, 1, batch)).getResultsList())
        .extracting(result -> result.getCause() == InvalidCause.INVALID_CAUSE_QUOTA_FULL)
        .containsExactly(false, true, false);
  }

  @Test
  void aTransactionIsRefusedWholeAndCountedOnce() {
    Command command = from(1, 1, txn(put("r/new", "x"), put("q/new", "x")));

    assertThat(List.of(replica.apply(command), replica.apply(command)))
        .containsOnly(REFUSAL.toBuilder().setFailedOp(1).build());
    assertThat(replica.get("r/new").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
    assertThat(use(replica).getRefusedWrites()).isEqualTo(1);
  }

  @Test
  void aRefusedPrepareLocksNothingAndItsAnchorCountsIt() {
    Attempt attempt = TxnSteps.attempt(1, "r/anchor");
    CommandResult prepared = replica.apply(TxnSteps.prepare(attempt, put("q/new", "x")));

    // A Commit holds the failure as release 0.7 wrote it, and so does the session of the retry.
    Command commit = TxnSteps.commit(1, attempt, UntypedMessages.toStored(prepared));
    assertThat(List.of(replica.apply(commit), replica.apply(commit)))
        .containsOnly(REFUSAL.toBuilder().setFailedOp(prepared.getFailedOp()).build());
    assertThat(replica.machine.stats().lockedKeys()).isZero();
    assertThat(use(replica).getRefusedWrites()).isEqualTo(1);
  }

  @Test
  void aTransactionPassesIfItAddsNothingOrRemovesAKey() {
    Command grow = put("q/a", "1234567");
    assertThat(status(with(Deletes.DELETES_HERE, delete("q/absent"), grow)))
        .isEqualTo(Status.STATUS_INVALID);
    assertThat(status(txn(delete("q/n"), grow))).isEqualTo(Status.STATUS_INVALID);

    assertThat(
            List.of(
                status(txn(grow, put("q/b", "123"))),
                status(with(Deletes.DELETES_HERE, delete("q/n"), put("q/new", "x"))),
                status(with(Deletes.DELETES_ELSEWHERE, put("q/next", "x")))))
        .containsOnly(Status.STATUS_OK);
  }

  private static Command with(Deletes deletes, Command... ops) {
    Command.Builder command = txn(ops).toBuilder();
    command.getCommitBuilder().getPartBuilder().setDeletes(deletes);
    return command.build();
  }

  @Test
  void partsMayOnlyBeDeleted() {
    assertThat(status(txn(TypedSteps.change("q/h", "root", TypedSteps.content(5, "new")))))
        .isEqualTo(Status.STATUS_INVALID);
    assertThat(status(txn(TypedSteps.change("q/h", "root", TypedSteps.remove(0)))))
        .isEqualTo(Status.STATUS_OK);
  }

  @Test
  void aQuotasFullStateExpiresAfterTenSecondsUnlessRenewed() {
    replica.waitMillis(9_999);
    assertThat(replica.apply(put("q/new", "x"))).isEqualTo(REFUSAL);
    replica.waitMillis(1);
    assertThat(status(put("q/new", "x"))).isEqualTo(Status.STATUS_OK);
  }

  @Test
  void refusalsReportedByABalancerAreAddedToTheCounter() {
    Tick.Builder tick = Tick.newBuilder();
    tick.addRefusedBuilder().setPrefix(Commands.utf8("q/")).setCount(7);
    tick.addRefusedBuilder().setPrefix(Commands.utf8("q/")).setCount(-1);
    tick.addRefusedBuilder().setPrefix(Commands.utf8("q/unknown")).setCount(1);
    replica.apply(Command.newBuilder().setTick(tick).build());

    assertThat(use(replica).getRefusedWrites()).isEqualTo(7);
  }

  private void fillAtLevel7(boolean overfull) {
    QuotaOrders.set(
        replica,
        QuotaOrders.exact(QuotaOrders.full("q/")).toBuilder().setOverfull(overfull).build());
  }

  @Test
  void aGrowingTransactionWithADeletePassesUntilTheQuotaIsOverfull() {
    Command judged =
        put("q/judged", "x").toBuilder().setPassesQuota(true).setReliesOnRemoval(true).build();
    fillAtLevel7(false);
    assertThat(status(txn(put("q/new", "x")))).isEqualTo(Status.STATUS_INVALID);
    assertThat(
            List.of(
                status(with(Deletes.DELETES_HERE, delete("q/n"), put("q/new", "larger"))),
                status(judged),
                status(delete("q/judged"))))
        .containsOnly(Status.STATUS_OK);

    fillAtLevel7(true);
    assertThat(
            List.of(
                with(Deletes.DELETES_HERE, delete("q/a"), put("q/c", "larger")),
                with(Deletes.DELETES_ELSEWHERE, put("q/c", "x")),
                judged))
        .map(replica::apply)
        .allMatch(result -> result.getCause() == InvalidCause.INVALID_CAUSE_QUOTA_FULL);
    assertThat(status(with(Deletes.DELETES_HERE, delete("q/a"), put("q/taken/a", "12345"))))
        .isEqualTo(Status.STATUS_OK);
  }

  @ParameterizedTest
  @CsvSource({"123456789, false", "1234567890, true"})
  void theCommitJudgesTheGrowthOfAllPartsTogether(String value, boolean isRefused) {
    fillAtLevel7(true);
    Attempt attempt = TxnSteps.attempt(1, "q/b");
    CommandResult prepared = replica.apply(TxnSteps.prepare(attempt, put("q/a", value)));
    Command commit = TxnSteps.commit(1, attempt, prepared, put("q/b", "1"));

    CommandResult answer = replica.apply(commit);

    assertThat(answer.getCause() == InvalidCause.INVALID_CAUSE_QUOTA_FULL).isEqualTo(isRefused);
    assertThat(replica.value("q/b")).isEqualTo(isRefused ? "12345" : "1");
    assertThat(replica.apply(commit)).isEqualTo(answer);
  }
}
