package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of group commit, and of the locks and decisions that are kept in memory. */
final class GroupCommitMutants {
  private GroupCommitMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("short-lived-not-flushed", Focus.SHARED_COMMITS, "a flush omits the locks in memory")
            .edit(
                "WriteBackEngine",
                "shortLived.drain(this::buffer); DirtySegment segment",
                "DirtySegment segment"),
        of("short-lived-not-scanned", Focus.MOVING_TRANSACTIONS, "a scan omits the locks in memory")
            .edit("WriteBackEngine", "shortLived.mayHaveKeysFrom(from)", "false"),
        of("drained-delete-absorbed", Focus.BUSY_REDIS, "a stored lock is deleted only in memory")
            .edit(
                "ShortLivedRecords",
                "sink.accept(key.array(), value)); clear();",
                "sink.accept(key.array(), value));"),
        of("shared-refusal-succeeds", Focus.SHARED_COMMITS, "a refused batch is acknowledged")
            .edit(
                "SharedCommit",
                "Failed.notApplied(shared.group(), shared.term(), FailureCode.OVERLOADED, reason)",
                "new KvAnswer.Committed(shared.group(), shared.term(), List.of())"),
        of("shared-unknown-repeated", Focus.SHARED_COMMITS, "batches in doubt count as refused")
            .edit("SharedCommit", "shared.outcome().isUnknown()", "false"),
        of("shared-primary-not-needed", Focus.PAUSED_GROUP, "a batch awaits another's primary")
            .edit("SharedCommit", "Collections.swap(ops, 0, primaryOp);", "primaryOp = 0;"),
        of("shared-prepare-awaited", Focus.PAUSED_GROUP, "a batch awaits another's Prepare")
            .edit("TxnDeadline", "if (waitNanos > 0) {", "if (false) {"),
        of("late-group-shared-again", Focus.PAUSED_GROUP, "a paused group keeps aborting others")
            .edit("SharingPolicy", "lateGroups.set(group);", ""),
        of("late-locks-kept", Focus.PAUSED_GROUP, "a late Prepare keeps its locks")
            .edit("TxnAttempt", "latePrepares.put(part, answer);", ""),
        of("batch-sent-by-each-loop", Focus.SHARED_QUEUE, "two event loops send the same batch")
            .edit("GroupCommit", "if (take(batch)) {", "if (take(batch) || true) {"),
        // This mutant also proves that the runs have enough writes in flight to make a group commit
        // wait.
        of("waiting-write-dropped", Focus.SHARED_COMMITS, "a write that has waited is never sent")
            .edit(
                "GroupCommit",
                "batch.timeout.cancel();",
                "batch.timeout.cancel(); batch.writes.removeFirst();"));
  }

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "group commit", what).in(focus).within(20);
  }
}
