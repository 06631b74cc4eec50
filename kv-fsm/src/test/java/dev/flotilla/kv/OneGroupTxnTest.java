package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.take;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.check;
import static dev.flotilla.kv.TxnSteps.events;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.snapshot;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.proto.kv.v1.Status.STATUS_CONDITION_FAILED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_INVALID;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OUT_OF_BOUNDS;
import static dev.flotilla.proto.kv.v1.Status.STATUS_VALUE_TOO_LARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests single-group transactions and snapshot reads, which need no locks, and related fields such
 * as the change revision.
 */
final class OneGroupTxnTest {
  private final KvReplica replica = KvReplica.owningAll();

  @Test
  void aFailedOperationUndoesThoseBeforeIt() {
    replica.apply(put("ann", "5"));
    Command debit = add("ann", Add.newBuilder().setDelta(-10).setMin(0));

    CommandResult answer = replica.apply(txn(add("bob", 10), debit));

    assertThat(answer.getStatus()).isEqualTo(STATUS_OUT_OF_BOUNDS);
    assertThat(answer.getFailedOp()).isEqualTo(1);
    assertThat(answer.getNumber()).isEqualTo(5);
    assertThat(replica.get("bob").getStatus()).isEqualTo(STATUS_NOT_FOUND);
    assertThat(events(replica)).isEmpty();
  }

  @Test
  void aKeyGetsOneRevisionAndOneEvent() {
    CommandResult answer =
        replica.apply(
            txn(
                add("{t}a", 1),
                add("{t}a", 2),
                read("{t}a"),
                put("{t}b", "x"),
                put("{t}c", "x"),
                delete("{t}c")));

    assertThat(answer.getResults(2).getValue()).isEqualTo(utf8("3"));
    assertThat(events(replica)).containsExactly("{t}a=3@1", "{t}b=x@1");
    assertThat(replica.apply(put("{t}c", "y")).getRevision()).isEqualTo(2);
  }

  @Test
  void theChangeRevisionSeesANewExpiryAndIsZeroForAnAbsentKey() {
    assertThat(replica.apply(put("k", "1", Conditions.changeRevisionIs(0))).getStatus())
        .isEqualTo(STATUS_OK);
    replica.apply(touch("k", 500, Commands.ALWAYS, false));

    assertThat(replica.get("k").getRevision()).isEqualTo(1);
    assertThat(replica.get("k").getChangeRevision()).isEqualTo(2);
    for (long stale : List.of(0L, 1L)) {
      Add.Builder add = Add.newBuilder().setCondition(Conditions.changeRevisionIs(stale));
      assertThat(replica.apply(add("k", add)).getStatus()).isEqualTo(STATUS_CONDITION_FAILED);
    }
    assertThat(replica.apply(txn(check("k", Conditions.changeRevisionIs(2)))).getStatus())
        .isEqualTo(STATUS_OK);
  }

  @Test
  void keepTtlKeepsTheExpiryOfAPresentKey() {
    Command.Builder keeping = putFor("k", "v", 500).toBuilder();
    keeping.getPutBuilder().setKeepTtl(true);
    replica.apply(keeping.build());
    replica.waitMillis(200);

    CommandResult answer = replica.apply(txn(keeping.build(), read("k")));

    assertThat(answer.getResults(1).getExpiresInMillis()).isEqualTo(300);
  }

  @Test
  void aRetryGetsTheStoredAnswerEvenOfAFailure() {
    replica.apply(putFor("v", "value", 900));
    List<Command> commands =
        List.of(
            from(1, 1, txn(add("n", -7), read("v"), read("none"), take("v"))),
            from(1, 2, txn(add("n", 1), check("v", Commands.IF_PRESENT))),
            from(1, 3, txn(add("n", 1), put("", "x"))));
    List<CommandResult> first = commands.stream().map(replica::apply).toList();
    replica.apply(put("v", "other"));

    assertThat(first)
        .map(CommandResult::getStatus)
        .containsExactly(STATUS_OK, STATUS_CONDITION_FAILED, STATUS_INVALID);
    assertThat(commands.stream().map(replica::apply).toList()).isEqualTo(first);
    assertThat(replica.value("n")).isEqualTo("-7");
  }

  @Test
  void aRetryIsRecognizedByTheCoordinatorsFingerprintAlone() {
    CommandResult first = replica.apply(from(1, 1, txn(add("a", 1), add("b", 1))));
    Command.Builder otherLayout = from(1, 1, txn(add("a", 1))).toBuilder();

    assertThat(replica.apply(otherLayout.build())).isEqualTo(first);
    otherLayout.getCommitBuilder().setFingerprint(7);
    assertThat(replica.apply(otherLayout.build()).getStatus()).isEqualTo(STATUS_INVALID);
    assertThat(replica.apply(from(1, 1, add("a", 1))).getStatus()).isEqualTo(STATUS_INVALID);
  }

  @Test
  void aSessionKeepsUpTo16KibOfValues() {
    replica.apply(put("big", "x".repeat(8 << 10)));
    assertThat(replica.apply(txn(put("k", "1"), read("big"), read("big"))).getStatus())
        .isEqualTo(STATUS_OK);

    CommandResult answer = replica.apply(txn(put("k", "2"), read("big"), read("big"), read("k")));

    assertThat(answer.getStatus()).isEqualTo(STATUS_VALUE_TOO_LARGE);
    assertThat(answer.getFailedOp()).isEqualTo(3);
    assertThat(replica.value("k")).isEqualTo("1");
  }

  @Test
  void theLargestTransactionKeepsOnlyItsOutcome() {
    Command[] ops =
        IntStream.range(0, TxnLimits.MAX_OPS)
            .mapToObj(i -> add("{t}" + i, 1))
            .toArray(Command[]::new);
    Command largest = from(1, 1, txn(Keep.KEEP_OUTCOME, ops));

    assertThat(replica.apply(txn(ops)).getStatus()).isEqualTo(STATUS_INVALID);
    assertThat(replica.apply(largest).getResultsCount()).isEqualTo(TxnLimits.MAX_OPS);
    assertThat(replica.apply(largest))
        .isEqualTo(CommandResult.newBuilder().setStatus(STATUS_OK).setResultsOmitted(true).build());
    assertThat(replica.value("{t}9")).isEqualTo("1");
  }

  @Test
  void onlyStepsWithOperationsMayBeLarge() {
    Command put = put("k", "x".repeat(1 << 20));
    Command five = txn(put, put, put, put, put);

    assertThat(replica.machine.acceptsLarge(five.toByteArray(), true)).isTrue();
    assertThat(replica.machine.acceptsLarge(snapshot(read("k")).toByteArray(), false)).isTrue();
    assertThat(replica.machine.acceptsLarge(batch(0, put, put).toByteArray(), true)).isFalse();
    assertThat(replica.machine.acceptsLarge(txn(put, put, put, put, put, put).toByteArray(), true))
        .isFalse();
    assertThat(replica.apply(five).getMessage()).contains("bytes of keys and values");
  }

  @Test
  void anInvalidOperationIsNamedAndNothingHappens() {
    Command.Builder restored = put("k", "v").toBuilder();
    restored.getPutBuilder().setRestoredRevision(9);
    for (Command bad :
        List.of(
            restored.build(),
            read(""),
            read("k".repeat(5_000)),
            putFor("k", "", -1),
            Commands.tick(),
            txn(read("k")))) {
      CommandResult answer = replica.apply(txn(put("a", "1"), bad));

      assertThat(answer.getStatus()).isEqualTo(STATUS_INVALID);
      assertThat(answer.getFailedOp()).isEqualTo(1);
    }
    assertThat(replica.apply(txn(Keep.KEEP_NOTHING, put("a", "1"))).getStatus())
        .isEqualTo(STATUS_INVALID);
    assertThat(replica.apply(read("a")).getStatus()).isEqualTo(STATUS_INVALID);
    assertThat(replica.machine.stats().keys()).isZero();
  }

  @Test
  void aSnapshotReturnsValuesUpToItsLimit() {
    replica.apply(put("k", "value"));
    Query.Builder query = snapshot(read("none"), read("k")).toBuilder();

    assertThat(replica.query(query.build()).getEvaluated().getResultsList())
        .map(CommandResult::getStatus)
        .containsExactly(STATUS_NOT_FOUND, STATUS_OK);
    query.getSnapshotBuilder().getPartBuilder().setMaxValueBytes(4);
    assertThat(replica.query(query.build()).getEvaluated().getStatus())
        .isEqualTo(STATUS_VALUE_TOO_LARGE);
  }

  @Test
  void aStampChangesWithEveryChangeOfItsKey() {
    List<Long> stamps = new ArrayList<>(List.of(stamp()));
    replica.applyEntry(put("k", "v"), delete("k"));
    stamps.add(stamp());
    replica.apply(put("k", "v"));
    stamps.add(stamp());
    replica.apply(touch("k", 100, Commands.ALWAYS, false));
    stamps.add(stamp());
    replica.groupMillis = replica.nowMillis + 100;
    stamps.add(stamp());

    assertThat(stamps).doesNotHaveDuplicates();
    assertThat(stamp()).isEqualTo(stamps.getLast());
  }

  private long stamp() {
    return replica.query(snapshot(read("k"))).getStamps(0);
  }
}
