package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.TxnSteps.abort;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.commit;
import static dev.flotilla.kv.TxnSteps.drop;
import static dev.flotilla.kv.TxnSteps.events;
import static dev.flotilla.kv.TxnSteps.forget;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.snapshot;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TxnSteps.unfinished;
import static dev.flotilla.proto.kv.v1.Status.STATUS_FENCED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SLOT_MOVING;
import static dev.flotilla.proto.kv.v1.Status.STATUS_WRONG_SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Locks, decisions and fences through moves and restores. */
final class LockLifeTest {
  private static final Attempt DECIDED = attempt(10, "{t}anchor");
  private static final Attempt ABORTED = attempt(20, "{t}anchor");
  private static final AppliedPosition ORIGIN = new AppliedPosition(1_000, 1);

  private final KvReplica source = KvReplica.owningAll();
  private final KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
  private final MoveSteps move = new MoveSteps(source, target, 2);
  private final CommandResult decided =
      source.apply(TxnSteps.withRecordPerSlot(prepare(DECIDED, putFor("{t}a", "yes", 500))));
  private final CommandResult aborted = source.apply(prepare(ABORTED, put("{t}b", "no")));

  LockLifeTest() {
    source.applyEntry(commit(1, DECIDED, decided, put("{t}anchor", "")), abort(ABORTED));
  }

  @Test
  void aLargeTransactionsLocksAreExcludedFromTheOrdinaryLockAge() {
    KvReplica replica = KvReplica.owningAll();
    LargeStep.Builder begin =
        LargeStep.newBuilder().setKind(LargeStep.Kind.KIND_BEGIN).setAttempt(attempt(1, "large"));
    assertThat(replica.apply(Command.newBuilder().setLargeStep(begin).build()).getStatus())
        .isEqualTo(STATUS_OK);
    assertThat(replica.machine.stats().oldestLockMillis()).isPositive();
    assertThat(replica.machine.stats().oldestOrdinaryLockMillis()).isZero();

    replica.apply(prepare(DECIDED, put("{t}a", "")));
    assertThat(replica.machine.stats().oldestOrdinaryLockMillis()).isPositive();
  }

  @Test
  void aResolveThatListsASlotTwiceAppliesItsWritesOnce() {
    long keys = source.machine.stats().keys();
    CommandResult twice = decided.toBuilder().addAllLocks(decided.getLocksList()).build();

    assertThat(source.apply(resolve(DECIDED, twice)).getStatus()).isEqualTo(STATUS_OK);

    assertThat(source.machine.stats().keys()).isEqualTo(keys + 1);
  }

  @Test
  void aFrozenSlotRefusesEveryStepOnBothSides() {
    move.seal();
    List<Command> steps =
        List.of(
            prepare(DECIDED, read("{t}c")),
            txn(read("{t}c")),
            txn(put("x", ""), read("{t}c")),
            resolve(DECIDED, decided),
            forget(DECIDED),
            abort(attempt(30, "t")));
    long before = source.machine.stateHash();

    assertThat(steps).allMatch(step -> source.apply(step).getStatus() == STATUS_SLOT_MOVING);
    assertThat(steps).noneMatch(step -> target.apply(step).getStatus() == STATUS_OK);
    assertThat(source.query(snapshot(read("{t}c"))).getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(source.machine.stateHash()).isEqualTo(before);
    assertThat(unfinished(target, ListUnfinished.newBuilder().setLimit(9)))
        .isEqualTo(UnfinishedPage.getDefaultInstance());
    assertThat(target.machine.stats().oldestLockMillis()).isZero();
  }

  @Test
  void locksDecisionsAndFencesMoveWithTheirSlot() {
    move.run();

    assertThat(source.machine.stats().lockedKeys() + source.machine.stats().decisions()).isZero();
    assertThat(source.apply(abort(DECIDED)).getStatus()).isEqualTo(STATUS_WRONG_SHARD);
    assertThat(target.apply(put("{t}b", "")).getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(target.apply(commit(2, ABORTED, aborted, read("{t}c"))).getStatus())
        .isEqualTo(STATUS_FENCED);
    target.apply(resolve(DECIDED, target.apply(abort(DECIDED))));
    assertThat(target.value("{t}a")).isEqualTo("yes");
  }

  @Test
  void aKeysNewLockMayArriveBeforeItsOldOneIsDeleted() {
    move.pageBytes = 1;
    while (target.machine.stats().lockedKeys() == 0) {
      move.copyPage();
    }
    Attempt next = attempt(30, "x");
    source.applyEntry(drop(DECIDED, "t"), prepare(next, put("{t}a", "next")));

    move.run();

    assertThat(target.get("{t}a").getLocked().getAttempt()).isEqualTo(next);
    assertThat(target.machine.stats().lockedKeys()).isEqualTo(2);
  }

  @Test
  void aRestoreAppliesDecidedLocksAndBarsEarlierAttempts() {
    CommandResult unfinished = source.apply(prepare(attempt(30, "x"), put("y", "no")));
    KvRestore restore = restore(7_000);
    KvEngine engine = build(restore);

    assertThat(restore.endTransactions(engine, cut())).isEqualTo(new KvRestore.ResolvedLocks(1, 2));

    KvReplica restored = new KvReplica(engine, KvOptions.unassigned());
    assertThat(restored.machine.stats().lockedKeys() + restored.machine.stats().decisions())
        .isZero();
    assertThat(restored.get("{t}a").getExpiresAtMillis()).isEqualTo(source.nowMillis + 7_500);
    assertThat(restored.get("{t}b").getStatus()).isEqualTo(STATUS_NOT_FOUND);
    Attempt later = attempt(31, "x");
    assertThat(restored.apply(commit(2, later, unfinished, read("x"))).getStatus())
        .isEqualTo(STATUS_FENCED);
    CommandResult fresh = restored.apply(prepare(later, put("y", "yes")));
    assertThat(restored.apply(commit(2, later, fresh, read("x"))).getStatus()).isEqualTo(STATUS_OK);
    assertThat(restored.apply(commit(3, ABORTED, fresh, read("t"))).getFence()).isEqualTo(20);
  }

  @Test
  void aRestoreThatKeepsTheFilesLetsAKeyExpireThatWasLocked() {
    source.applyEntry(putFor("k", "v", 100), prepare(ABORTED, read("k")));
    source.tickAfter(100);
    CutDecisions cut = cut();

    restore(0).reuse(source.engine);
    restore(0).endTransactions(source.engine, cut);

    KvReplica restored = new KvReplica(source.engine, KvOptions.unassigned());
    restored.tickAfter(100);
    assertThat(events(restored)).containsExactly("k deleted");
    assertThat(restored.value("{t}a")).isEqualTo("yes");
  }

  @Test
  void aRecoveryKeepsLocksAndDecisions() {
    KvReplica recovered = new KvReplica(build(restore(0)), KvOptions.unassigned());

    assertThat(new KvCopy(recovered.engine).lockedKeys()).isEqualTo(2);
    recovered.apply(resolve(DECIDED, recovered.apply(abort(DECIDED))));
    assertThat(recovered.value("{t}a")).isEqualTo("yes");
  }

  private CutDecisions cut() {
    KvCopy old = new KvCopy(source.engine);
    return CutDecisions.of(_ -> Optional.of(old));
  }

  private static KvRestore restore(long ttlShiftMillis) {
    return new KvRestore(
        ORIGIN, 5, KvSettings.DEFAULT, List.of(KvReplica.ALL_SLOTS), ttlShiftMillis, 0);
  }

  private KvEngine build(KvRestore restore) {
    KvEngine engine = new InMemoryEngine(new SimulatedDisk(), "restored");
    KvCopy old = new KvCopy(source.engine);
    restore.build(engine, _ -> Optional.of(old), _ -> {});
    return engine;
  }
}
