package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the rules by which a Redis lane proceeds while one of its groups is silent. */
final class SilentGroupMutants {
  private SilentGroupMutants() {}

  static List<Mutant> all() {
    return List.of(
        hotKey("silence-unnoticed", "a lane waits for a silent group")
            .edit("Liveness", "group.stateAt(now) != State.LIVE", "false"),
        hotKey("prepares-not-interrupted", "a whole batch awaits a silent group's Prepare")
            .edit("TxnDeadline", "retryPolicy.onAwaitingPrepares(() -> all.complete(null));", ""),
        hotKey("reads-not-interrupted", "a whole batch awaits a silent group's records")
            .edit("BatchProcessor", "if (isReadingKeys) {", "if (false) {"),
        hotKey("silent-group-not-awaited", "a commit locks a hot key for a silent group")
            .edit("BatchProcessor", "if (lateKey != null) {", "if (false) {"),
        hotKey("new-batch-not-split", "later commands join those that await a silent group")
            .edit("BatchProcessor", "if (!replaceWith(batch.splitIfStalled())) {", "if (true) {"),
        scripted("slow-group-awaited-again", "a group with slow roll calls starves a batch")
            .edit("LaneBatch", "late.andNot(awaitedLateGroups);", ""),
        scripted("queued-batch-not-interrupted", "a batch that was queued awaits a silent group")
            .edit("JobBatch", "if (isInterrupted) {", "if (false) {"),
        scripted("old-interrupt-kept", "an interrupted read aborts the commit")
            .edit("BatchProcessor", "batch.isInterrupted = false;", ""),
        scripted("silence-never-ends", "a group that was silent once costs a read forever")
            .edit(
                "GroupLiveness",
                "requests.endSilence(now);",
                "if (now > sentNanos + MIN_LATE_NANOS) return;"),
        scripted("only-group-awaited", "a batch of one group reads before it commits")
            .edit("LaneBatch", "!late.get(context.groupOf(key))", "true"),
        scripted("bulk-batch-stalled", "a slow group cuts up long pipelines")
            .edit("LaneBatch", "!job.source.hasLongPipeline", "true"),
        scripted("lone-batch-interrupted", "a slow group aborts commits that hold up nobody")
            .edit("LaneBatch", "key.jobs > 1", "true"),
        scripted("blocked-client-overtaken", "a later blocking command gets the element")
            .edit("LaneBatch", "|| anyJob(Job::mayBlock)", "")
            .edit("LaneBatch", "(job.mayBlock() && !job.isProbe && !isLongWait)", "false")
            .edit("BatchContext", "return job.waiter != null &&", "return false &&"));
  }

  private static Mutant hotKey(String name, String what) {
    return Mutant.of(name, "group commit", what).in(Focus.HOT_KEY_PAUSE).within(20);
  }

  private static Mutant scripted(String name, String what) {
    return Mutant.of(name, "group commit", what).in(Focus.SILENT_GROUP_RULES).within(20);
  }
}
