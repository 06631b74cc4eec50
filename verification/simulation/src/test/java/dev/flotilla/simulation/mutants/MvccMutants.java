package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the MVCC store's revisions, history, transactions and leases. */
final class MvccMutants {
  private static final String CONTRACT = "ordered store";

  private MvccMutants() {}

  private static Mutant of(String name, String what) {
    return Mutant.of(name, CONTRACT, what).in(Focus.MVCC);
  }

  static List<Mutant> all() {
    return List.of(
        of("a-revision-for-each-write", "every write of a transaction gets a revision of its own")
            .edit("MvccState", "if (changes == 0) { revision++; }", "revision++;"),
        of(
                "refused-transaction-uses-a-revision",
                "a transaction that is undone leaves its revision")
            .edit("MvccState", "revision = savedRevision;", ""),
        of("refused-transaction-leaves-writes", "a transaction that fails halfway is not undone")
            .edit("MvccCommandExecutor", "state.rollback();", ""),
        of("comparison-sees-own-writes", "nested comparisons see the writes before them")
            .edit(
                "Transactions",
                "boolean succeeded = comparisonResults.remove();",
                "boolean succeeded = comparisonResults.remove() &&"
                    + " txn.getCompareList().stream().allMatch(this::matches);"),
        of("repeated-transaction-takes-effect-again", "numbered commands are not looked up")
            .edit(
                "MvccCommandExecutor",
                "return executeOnce(command, bytes);",
                "return applyCommand(command);"),
        of("past-value-shown-too-long", "a revision shows the value that it replaced")
            .edit(
                "KeyScan",
                "if (versionFound || MvccKeys.revision(recordKey) <= revision) {",
                "if (versionFound || MvccKeys.revision(recordKey) < revision) {"),
        of("newer-keys-in-old-revisions", "a past revision shows keys that were written later")
            .edit(
                "KeyScan",
                "value.revision() <= revision && !state.deferredDeletes()",
                "!state.deferredDeletes()"),
        of("compaction-removes-readable-history", "the compaction revision itself is removed")
            .edit(
                "Compaction",
                "MvccKeys.event(state.compactRevision(), 0),",
                "MvccKeys.event(state.compactRevision() + 1, 0),"),
        of("compacted-history-read-until-removed", "a compacted revision is readable for a while")
            .edit(
                "RangeReader",
                "if (revision < state.compactRevision()) {",
                "if (revision < state.removedRevision()) {"),
        of("watch-misses-the-first-event", "a page begins behind the event asked for")
            .edit(
                "EventReader",
                "MvccKeys.event(query.getRevision(), query.getOffset())",
                "MvccKeys.event(query.getRevision(), query.getOffset() + 1)"),
        of("watch-falls-back", "a replica that lags sends a watcher back to where it stands")
            .edit(
                "EventReader",
                "setNextRevision(query.getRevision())",
                "setNextRevision(state.revision() + 1)"),
        of("event-shows-the-newest-value", "an old event comes with the key's present value")
            .edit(
                "VersionedStore",
                "&& current.revision() == change.revision() && current.offset()",
                "&& current.revision() >= change.revision() && current.offset()"),
        of("renewal-forgotten", "a lease ends although it was renewed")
            .edit(
                "LeaseTable",
                "lease.ttlSeconds(), state.clockMillis(), lease.indexedAtMillis(),",
                "lease.ttlSeconds(), lease.renewedAtMillis(), lease.indexedAtMillis(),"),
        of("lease-ends-without-a-leader", "time without a leader counts against a lease")
            .edit(
                "LeaseTable",
                "Math.max(renewedAtMillis, state.termStartMillis())",
                "renewedAtMillis"),
        of("key-stays-on-its-old-lease", "a key that was put again goes with its former lease")
            .edit("VersionedStore", "if (before != 0) {", "if (before != 0 && after != 0) {"));
  }
}
