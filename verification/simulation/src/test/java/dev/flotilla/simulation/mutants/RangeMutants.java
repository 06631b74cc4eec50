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
            .in(Focus.CUT_LISTINGS),
        of("range-passes-flush-locks", "a lock is granted in a database that a flush has locked")
            .edit("RangeSteps", "instanceof KeyLock flush)", "instanceof KeyLock flush && false)")
            .in(Focus.FLUSHES_IN_SCRIPTS),
        scripted("range-not-taken-by-keys", "a plain KEYS reads its groups at different instants")
            .edit(
                "DatabaseListing",
                "return query.takesLock",
                "return query.takesLock && query.isDatabaseSize()"),
        scripted("range-not-taken-by-dbsize", "DBSIZE counts its groups at different instants")
            .edit(
                "DatabaseListing",
                "return query.takesLock",
                "return query.takesLock && !query.isDatabaseSize()"),
        scripted("range-snapshot-unread", "the later pages of a listing show later writes")
            .edit("DatabaseListing", ".withAsOf(snapshot)", ""),
        scripted("range-kept-for-all-pages", "a long listing delays writers until its end")
            .edit("LockedListings", "usesSnapshot = true;", "usesSnapshot = false;"),
        scripted("range-loss-ignored", "a plain listing replies although its lock has ended")
            .edit("LockedListings", "isValid ? listed : retry(losses + 1)", "listed"),
        scripted(
                "range-outlasts-silent-group", "a holder renews its leases while a group is silent")
            .edit(
                "RangeLock",
                ".thenAcceptBoth( holderSteps, (isHeld, steps) -> onRenewed(isHeld, sentNanos));",
                "; renewAfter(sentNanos);"),
        scripted("range-not-renewed", "a slow listing loses its lock")
            .edit("RangeLock", "needsRenewal = true;", ""),
        scripted("range-taken-unprobed", "a listing locks the healthy groups while one is dead")
            .edit(
                "RangeLock",
                "send( targets, lock -> StepRequest.of(",
                "send(List.of(), lock -> StepRequest.of("),
        scripted("range-drains-for-ever", "a lock that waits in one group stays in the others")
            .edit("RangeLock", "now() - lockedNanos < MAX_DRAIN_NANOS + allowanceNanos()", "true"),
        scripted("range-not-shared", "each waiting listing takes a lock of its own")
            .edit("LockedListings", "waiting.put(query, listing);", ""),
        scripted("range-shared-too-late", "a listing gets the result of one that has already read")
            .edit("LockedListings", "failure -> { waiting.remove(query, this);", "failure -> {"),
        scripted("range-deadlocks-with-intent", "a younger attempt waits for an older one's range")
            .edit("IntentSteps", "range.priority().isOlderThan(priorityOf(step))", "false"),
        scripted("range-awaits-older-intent", "a lock waits for the intent of an older attempt")
            .edit(
                "RangeSteps", "return !isOlder && !isOld(nowMillis);", "return !isOld(nowMillis);"),
        scripted("range-without-pause", "the next lock follows one that has refused a writer")
            .edit("RangeLockQueue", "haveRefused.add(holder);", ""),
        scripted("range-pause-short", "plain listings delay writers for half of the time")
            .edit("RangeLock", "SNAPSHOT_PAUSE_FACTOR = 9;", "SNAPSHOT_PAUSE_FACTOR = 1;"),
        scripted("range-starves-flush", "new locks overtake a flush that waits")
            .edit("RangeLockQueue", "FLUSH(1_000)", "FLUSH(0)"),
        scripted("range-starves-handover", "new locks overtake a freeze that waits")
            .edit("RangeLockQueue", "HANDOVER(250)", "HANDOVER(0)"),
        scripted("range-ends-before-pins", "an export pins its groups at different instants")
            .edit(
                "PinCall",
                "List<CompletableFuture<GroupAnswer>> sent =",
                "lock.release(); List<CompletableFuture<GroupAnswer>> sent =")
            .edit("PinCall", "wasHeld && statuses", "statuses")
            .edit("PinTable", "if (lock == null) {", "if (false) {")
            .edit(
                "PinTable", "take(pin, lock.lockedAtMillis())", "take(pin, state.clockMillis())"));
  }

  private static Mutant scripted(String name, String what) {
    return of(name, what).in(Focus.RANGE_LOCK_RULES).within(17);
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "range locks", what).in(Focus.LISTINGS).within(40);
  }
}
