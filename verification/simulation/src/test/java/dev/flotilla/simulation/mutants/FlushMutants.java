package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the atomic FLUSHDB. */
final class FlushMutants {
  private FlushMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("flush-locks-nothing", "reads and writes pass a flush's lock")
            .edit(
                "FlushTable",
                "(lock.getValue().databases() & databases) != 0",
                "databases == Databases.ALL"),
        of("flush-passes-key-locks", "a flush commits while a transaction holds locks")
            .edit("AtomicFlush", "hasKeyLocks |= !step.isOk();", ""),
        of("flush-keeps-caches", "balancers serve flushed keys from their caches")
            .edit("FlushSteps", "state.invalidationLog().stop();", ""),
        of("flush-hides-nothing", "flushed keys are read until they are swept")
            .edit(
                "RecordStore",
                "flushes().isFlushed(key, record) ? null : record",
                "key.length == 0 ? null : record"),
        of("flush-sweeps-later-writes", "the sweep removes keys that were written after the flush")
            .edit("FlushSteps", "if (tombstone.covers(key, record)) {", "if (key.length > 0) {"),
        of("flush-listed", "a listing trusts the index of names")
            .edit("KeyListing", "&& !records.flushes().mayBeFlushed(recordKey)", ""),
        of("flush-counted", "DBSIZE counts flushed keys")
            .edit("DatabaseCounters", "stored.totals().clear(database);", ""),
        of("flush-leaves-pages", "the pages of a flushed collection stay")
            .edit("RecordStore", "replaceKey(key, record, null);", "replace(key, record, null);")
            .in(Focus.CUT_FLUSHES),
        of("flush-without-decision", "a lock that was rolled back deletes the keys")
            .edit("FlushSteps", "&& lock.number() == listed.getNumber()", "")
            .in(Focus.LATE_FLUSHES),
        of("flush-ends-tombstone-early", "a tombstone goes while its records stay")
            .edit(
                "FlushSteps",
                "range.flushed().forEach(",
                "range.flushed().stream().skip(1).forEach("),
        of("flush-forgotten-early", "the decision goes before every group has learned it")
            .edit("AtomicFlush", "resolve(locks, this::onResolved);", "onResolved(true);"),
        of("flush-misses-slots", "a flush commits without the slots of one group")
            .edit(
                "AtomicFlush",
                "table.groups().stream() .flatMap(",
                "table.groups().stream().skip(1).flatMap(")
            .edit("AtomicFlush", "covered.cardinality() < Slots.COUNT", "covered.isEmpty()"),
        of("flush-lost-in-restore", "a restore drops the locks of a committed flush")
            .edit("KvRestore", "cut.flushedDatabases(slot)", "0")
            .in(Focus.CUT_FLUSHES),
        ofMoves("flush-lost-in-move", "a group ignores the tombstones of arriving slots")
            .edit(
                "FlushTable",
                "@Nullable Tombstone after) {",
                "@Nullable Tombstone after) { if (after != null && !owned.test(slot)) { return; }")
            .within(6),
        ofMoves("flush-pending-in-move", "a slot leaves without its pending tombstone")
            .edit("MoveExecutor", "slots.stream().forEach(state::storePendingTombstone);", ""),
        of("flush-pending-hides-writes", "a tombstone stays pending although its slot is written")
            .edit(
                "KvState",
                "takeLockNumber(int slot) { storePendingTombstone(slot);",
                "takeLockNumber(int slot) {"),
        of("flush-pending-not-saved", "a restart forgets the pending tombstones")
            .edit("KvState", "locks.flushes().save();", ""),
        ofMoves("flush-during-handover", "a flush locks a group whose slots are frozen")
            .edit(
                "FlushSteps",
                "if (state.slotMigrations().hasSlotsInHandover()) {",
                "if (slot < 0) {")
            .in(Focus.FLUSHES_IN_HANDOVERS),
        ofMoves("flush-lets-slots-move", "slots change their owner under a flush's lock")
            .edit("FlushTable", "return oldestLock(Databases.ALL) != null;", "return false;"),
        ofMoves("flush-counted-after-move", "the counters ignore that a tombstone has moved")
            .edit("MoveExecutor", "state.invalidateKeyCounts();", ""));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "flushes", what).in(Focus.BUSY_FLUSHES).within(40);
  }

  private static Mutant ofMoves(String name, String what) {
    return of(name, what).in(Focus.MOVING_FLUSHES);
  }
}
