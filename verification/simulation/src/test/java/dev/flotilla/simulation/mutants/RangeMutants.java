package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of range locks. */
final class RangeMutants {
  private RangeMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("range-not-taken-by-scripts", "a script lists keys without a lock")
            .edit(
                "ListedKeys",
                "this.needsJobLock = hasRangeLocks &&",
                "this.needsJobLock = false &&"),
        of("range-lets-writes-pass", "writes and transactions pass a range lock")
            .edit("LockTable", "lock != null ? lock : ranges.findLock(slot, key);", "lock;"),
        of("range-lets-intents-pass", "another attempt gets an intent under a range lock")
            .edit("IntentSteps", "!range.attempt().equals(attempt)", "slot < 0")
            .in(Focus.LARGE_LISTINGS),
        of("range-lets-flushes-pass", "a flush locks a database that has a range lock")
            .edit(
                "FlushSteps", "findRangeLock(databases) instanceof", "findRangeLock(0) instanceof")
            .in(Focus.FLUSHES_IN_SCRIPTS),
        of("range-locks-overlap", "two attempts lock the same keys")
            .edit("RangeSteps", "table.overlapping(patterns)", "table.overlapping(List.of())"),
        of("range-passes-key-locks", "a lock is granted while a transaction holds its keys")
            .edit("RangeSteps", "state::owns);", "_ -> false);"),
        of("range-during-handover", "a lock is granted in a group whose slots are frozen")
            .edit("RangeSteps", "takesLock && state.slotMigrations().hasSlotsInHandover()", "false")
            .in(Focus.MOVING_LISTINGS),
        of("range-lets-slots-move", "slots change their owner under a range lock")
            .edit("MoveExecutor", "store.ranges().all().isEmpty()", "true")
            .in(Focus.MOVING_LISTINGS),
        of("range-misses-slots", "a listing goes on without the lock of one group")
            .edit("RangeLock", "byGroup.values().stream()", "byGroup.values().stream().skip(1)")
            .edit("RangeLock", "return uncovered.isEmpty();", "return true;"),
        of("range-lease-never-ends", "the lock of a silent holder stays")
            .edit("KvStateMachine", "ranges.endLeases();", "")
            .in(Focus.LATE_LISTINGS),
        of("range-confirmed-after-gap", "a group confirms a lock that has ended")
            .edit("RangeSteps", "result(isHeld ?", "result(isHeld || lock == null ?"),
        of("range-not-confirmed", "a holder commits without confirming its lock")
            .edit(
                "LargeAttempt",
                ".thenCompose(_ -> confirmRanges(/* keepsLock= */ !ops.isEmpty()))",
                ""),
        of("range-ends-before-messages", "a holder publishes after its lock has ended")
            .edit("LargeAttempt", "/* keepsLock= */ !ops.isEmpty()", "false"),
        of("range-prepared-for-ever", "a Resolve leaves a dead holder's prepared lock")
            .edit("CommandExecutor", "ranges.resolve(resolve);", "")
            .in(Focus.LATE_LISTINGS),
        of("range-holder-sees-expiry", "a key that a script has listed expires under it")
            .edit(
                "IntentSteps",
                "records.ranges().timeOf(key, group.clockMillis())",
                "group.clockMillis()")
            .in(Focus.EXPIRING_LISTINGS),
        of("range-readers-see-expiry", "a read reports a key as expired that a holder then keeps")
            .edit("RangeLockTable", "isSeen ? record.expiresAtMillis() : 0", "isSeen ? 0 : 0")
            .in(Focus.EXPIRING_LISTINGS),
        of("range-swept", "the sweep removes a key that a holder has listed")
            .edit("KvStateMachine", "records.ranges().oldestGrantMillis()", "Long.MAX_VALUE")
            .in(Focus.EXPIRING_LISTINGS),
        of("range-restored", "a restored group keeps a range lock")
            .edit("KvRestore", "new RangeSteps(state, records).endAll();", "")
            .in(Focus.CUT_LISTINGS));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "range locks", what).in(Focus.LISTINGS).within(40);
  }
}
