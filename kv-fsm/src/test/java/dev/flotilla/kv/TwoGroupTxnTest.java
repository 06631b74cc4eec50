package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.take;
import static dev.flotilla.kv.TxnSteps.abort;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.check;
import static dev.flotilla.kv.TxnSteps.commit;
import static dev.flotilla.kv.TxnSteps.drop;
import static dev.flotilla.kv.TxnSteps.events;
import static dev.flotilla.kv.TxnSteps.forget;
import static dev.flotilla.kv.TxnSteps.part;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.slotOf;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TxnSteps.unfinished;
import static dev.flotilla.proto.kv.v1.Status.STATUS_FENCED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SLOT_MOVING;
import static dev.flotilla.proto.kv.v1.Status.STATUS_TOO_MANY_LOCKS;
import static dev.flotilla.proto.kv.v1.Status.STATUS_VALUE_TOO_LARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Unfinished;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the steps of a two-phase commit whose primary key {@code a} (the anchor) is in one group
 * and whose locks are in another.
 */
final class TwoGroupTxnTest {
  private static final Attempt FIRST = attempt(10, "a");
  private static final Attempt SECOND = attempt(20, "a");

  private final KvReplica anchor = KvReplica.owningAll();
  private final KvReplica other = KvReplica.owningAll();

  @Test
  void writesTakeEffectInCommitAndResolveAndNothingIsLeft() {
    CommandResult prepared = other.apply(prepare(FIRST, add("b", 5)));
    assertThat(events(other)).isEmpty();
    assertThat(other.machine.stats().oldestLockMillis()).isEqualTo(other.nowMillis);

    CommandResult answer = anchor.apply(commit(1, FIRST, prepared, add("a", -5)));
    assertThat(answer.getResultsList()).map(CommandResult::getNumber).containsExactly(-5L, 5L);
    assertThat(answer.getLocksList()).isEqualTo(prepared.getLocksList());
    assertThat(anchor.machine.stats().decisions()).isEqualTo(1);

    other.applyEntry(resolve(FIRST, answer), resolve(FIRST, answer));
    assertThat(events(other)).containsExactly("b=5@" + prepared.getResults(0).getRevision());
    anchor.applyEntry(forget(FIRST), forget(FIRST));
    assertThat(anchor.machine.stats().decisions()).isZero();
    assertThat(other.machine.stats().lockedKeys()).isZero();
    assertThat(other.machine.stats().oldestLockMillis()).isZero();
  }

  @Test
  void resultsAndFailuresHaveThePositionsOfTheWholeTransaction() {
    Part.Builder failing =
        part(read("b"), check("c", Commands.IF_PRESENT)).addPositions(1).addPositions(3);
    assertThat(other.apply(prepare(FIRST, Keep.KEEP_RESULTS, failing)).getFailedOp()).isEqualTo(3);
    assertThat(other.machine.stats().lockedKeys()).isZero();

    CommandResult prepared = other.apply(prepare(FIRST, add("b", 1), add("c", 3)));
    Command.Builder commit = commit(1, FIRST, prepared, add("a", 0), add("a", 2)).toBuilder();
    commit.getCommitBuilder().getPartBuilder().addPositions(0).addPositions(2);

    assertThat(anchor.apply(commit.build()).getResultsList())
        .map(CommandResult::getNumber)
        .containsExactly(0L, 1L, 2L, 3L);
  }

  @Test
  void theValuesOfAllGroupsCountTowardsTheStoredAnswer() {
    anchor.apply(put("a", "x".repeat(9_000)));
    other.apply(put("b", "x".repeat(9_000)));

    CommandResult answer =
        anchor.apply(commit(1, FIRST, other.apply(prepare(FIRST, read("b"))), take("a")));

    assertThat(answer.getStatus()).isEqualTo(STATUS_VALUE_TOO_LARGE);
    assertThat(answer.getLocksList()).isEmpty();
    assertThat(anchor.get("a").getStatus()).isEqualTo(STATUS_OK);
  }

  @Test
  void anAbortBeforeTheCommitFencesItWithoutUsingItsNumber() {
    CommandResult prepared = other.apply(prepare(SECOND, add("b", 1)));
    assertThat(anchor.applyEntry(abort(SECOND), abort(FIRST)))
        .allMatch(answer -> answer.getLocksCount() == 0);

    CommandResult refusal = anchor.apply(commit(1, SECOND, prepared, add("a", 1)));

    assertThat(refusal.getStatus()).isEqualTo(STATUS_FENCED);
    assertThat(refusal.getFence()).isEqualTo(20);
    assertThat(anchor.apply(commit(1, attempt(21, "a"), prepared, add("a", 1))).getStatus())
        .isEqualTo(STATUS_OK);
    assertThat(anchor.apply(txn(add("a", 1))).getResults(0).getNumber()).isEqualTo(2);
  }

  @Test
  void anAbortAfterTheCommitReturnsTheDecision() {
    CommandResult prepared = other.apply(prepare(FIRST, add("b", 1)));
    anchor.apply(commit(1, FIRST, prepared, add("a", 1)));

    assertThat(anchor.apply(abort(FIRST)).getLocksList()).isEqualTo(prepared.getLocksList());
  }

  @Test
  void aLateDuplicatePrepareIsAbortedAndHasNoSecondEffect() {
    Command prepare = prepare(FIRST, add("b", 1));
    CommandResult answer = anchor.apply(commit(1, FIRST, other.apply(prepare), add("a", 1)));
    assertThat(other.apply(prepare).getLocked().getAttempt()).isEqualTo(FIRST);
    other.apply(resolve(FIRST, answer));

    assertThat(other.apply(prepare).getStatus()).isEqualTo(STATUS_OK);
    other.apply(resolve(FIRST, anchor.apply(abort(FIRST))));

    assertThat(other.value("b")).isEqualTo("1");
  }

  @Test
  void anotherAttemptOfTheSameNumberGetsTheAnswerButNoDecision() {
    CommandResult answer =
        anchor.apply(commit(1, FIRST, other.apply(prepare(FIRST, add("b", 1))), add("a", 1)));
    other.apply(resolve(FIRST, answer));
    CommandResult stored = answer.toBuilder().clearLocks().build();

    assertThat(
            anchor.apply(commit(1, SECOND, other.apply(prepare(SECOND, add("b", 1))), add("a", 1))))
        .isEqualTo(stored);
    CommandResult failure = other.apply(prepare(SECOND, check("c", Commands.IF_PRESENT)));
    assertThat(anchor.apply(commit(1, SECOND, failure))).isEqualTo(stored);
    assertThat(anchor.apply(commit(1, FIRST, answer, add("a", 1)))).isEqualTo(answer);
  }

  @Test
  void aFailureInPrepareIsStoredAsTheAnswer() {
    CommandResult failure = other.apply(prepare(FIRST, check("b", Commands.IF_PRESENT)));
    assertThat(anchor.apply(commit(1, FIRST, failure))).isEqualTo(failure);

    CommandResult prepared = other.apply(prepare(SECOND, add("b", 1)));

    assertThat(anchor.apply(commit(1, SECOND, prepared, add("a", 1)))).isEqualTo(failure);
  }

  @Test
  void aResolveEndsOnlyTheLocksOfItsAttempt() {
    CommandResult prepared = other.apply(prepare(FIRST, add("b", 1)));

    other.apply(resolve(SECOND, prepared));
    assertThat(other.get("b").getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    other.apply(drop(FIRST, "b"));
    assertThat(other.get("b").getStatus()).isEqualTo(STATUS_NOT_FOUND);
  }

  @Test
  void aSnapshotWithLocksStoresNothingButObeysTheFence() {
    CommandResult prepared = other.apply(prepare(FIRST, Keep.KEEP_NOTHING, part(read("b"))));
    Command.Builder commit = commit(1, FIRST, prepared, read("a")).toBuilder();
    commit.getCommitBuilder().setKeep(Keep.KEEP_NOTHING).clearPrepared();
    long before = anchor.machine.stateHash();

    assertThat(anchor.apply(commit.build()).getResultsCount()).isEqualTo(1);
    assertThat(anchor.machine.stateHash()).isEqualTo(before);
    anchor.apply(abort(FIRST));
    assertThat(anchor.apply(commit.build()).getStatus()).isEqualTo(STATUS_FENCED);
  }

  @Test
  void everyStepThatChangesASlotRaisesItsRevision() {
    CommandResult prepared = other.apply(prepare(FIRST, read("b")));
    List<Command> steps =
        List.of(
            commit(1, FIRST, prepared, read("a")),
            forget(FIRST),
            abort(SECOND),
            prepare(FIRST, read("a")),
            drop(FIRST, "a"));
    for (int i = 0; i < steps.size(); i++) {
      anchor.apply(steps.get(i));
      assertThat(new KvCopy(anchor.engine).revisionOf(slotOf("a"))).isEqualTo(i + 1);
    }
  }

  @Test
  void aFullDiskAcceptsTheStepsThatEndATransaction() {
    assertThat(List.of(drop(FIRST, "b"), forget(FIRST), abort(FIRST)))
        .allMatch(step -> other.machine.freesSpace(step.toByteArray()));
    assertThat(List.of(prepare(FIRST, add("b", 1)), txn(add("a", 1))))
        .noneMatch(step -> other.machine.freesSpace(step.toByteArray()));
  }

  @Test
  void aFullDiskAcceptsTransactionsThatStoreNoValue() {
    Command guard = check("c", Commands.IF_PRESENT);

    assertThat(
            List.of(
                txn(guard, delete("a")),
                txn(guard),
                prepare(FIRST, delete("b"), read("d")),
                prepare(FIRST, guard)))
        .allMatch(step -> other.machine.freesSpace(step.toByteArray()));
    assertThat(List.of(txn(delete("a"), put("b", "1")), prepare(FIRST, guard, add("b", 1))))
        .noneMatch(step -> other.machine.freesSpace(step.toByteArray()));
  }

  @Test
  void touchAndPopStepsAreClassifiedAsLeadingToFreeSpace() {
    Command touch = Commands.touch("a", 1_000, Commands.ALWAYS, false);
    Command pop = put("b", "1").toBuilder().setMakesRoom(true).build();

    assertThat(List.of(touch, txn(touch, delete("c")), prepare(FIRST, pop, read("d"))))
        .allMatch(step -> other.machine.leadsToSpace(step.toByteArray()))
        .noneMatch(step -> other.machine.freesSpace(step.toByteArray()));
    assertThat(List.of(pop, add("a", 1), txn(touch, put("b", "1")), txn(pop, add("c", 1))))
        .noneMatch(step -> other.machine.leadsToSpace(step.toByteArray()));
  }

  @Test
  void aGroupLocksALimitedNumberOfKeys() {
    List<Command> prepares = new ArrayList<>();
    for (int ballot = 1; ballot <= TxnLimits.MAX_LOCKED_KEYS / TxnLimits.MAX_OPS; ballot++) {
      Part.Builder part = part();
      for (int i = 0; i < TxnLimits.MAX_OPS; i++) {
        part.addOps(read("{t}" + ballot + "/" + i));
      }
      prepares.add(prepare(attempt(ballot, "a"), Keep.KEEP_OUTCOME, part));
    }
    prepares.add(prepare(FIRST, read("b")));
    prepares.add(drop(attempt(1, "a"), "t"));
    prepares.add(prepare(FIRST, read("b")));

    assertThat(other.applyEntry(prepares.toArray(Command[]::new)))
        .map(CommandResult::getStatus)
        .containsExactly(
            STATUS_OK,
            STATUS_OK,
            STATUS_OK,
            STATUS_OK,
            STATUS_TOO_MANY_LOCKS,
            STATUS_OK,
            STATUS_OK);
  }

  @Test
  void theResolverPagesThroughOldLocksAndDecisions() {
    CommandResult prepared = anchor.apply(prepare(FIRST, add("b", 1), add("c", 1)));
    anchor.apply(commit(1, FIRST, prepared, add("a", 1)));
    anchor.waitMillis(1_000);
    anchor.apply(prepare(SECOND, add("d", 1)));
    anchor.groupMillis = anchor.nowMillis + 1_000;
    ListUnfinished.Builder list = ListUnfinished.newBuilder().setLimit(2).setMinAgeMillis(2_000);

    UnfinishedPage first = unfinished(anchor, list);
    UnfinishedPage last = unfinished(anchor, list.setFrom(first.getNext()));
    UnfinishedPage all = first.toBuilder().mergeFrom(last).build();

    Unfinished.Builder old = Unfinished.newBuilder().setAttempt(FIRST).setAgeMillis(2_000);
    assertThat(first.getLocksCount() + first.getDecisionsCount()).isEqualTo(2);
    assertThat(last.getNext()).isEmpty();
    assertThat(all.getLocksList())
        .containsExactly(
            old.clone().addLocks(prepared.getLocks(0)).build(),
            old.clone().addLocks(prepared.getLocks(1)).build());
    assertThat(all.getDecisionsList())
        .containsExactly(old.addAllLocks(prepared.getLocksList()).build());
  }
}
