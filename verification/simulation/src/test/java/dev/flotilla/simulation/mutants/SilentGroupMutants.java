package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the rules by which a Redis lane proceeds while one of its groups is silent. */
final class SilentGroupMutants {
  private SilentGroupMutants() {}

  static List<Mutant> all() {
    return List.of(
        hotKey("silence-unnoticed", "a lane waits for a silent group")
            .edit("RollCalls", "silentGroups.set(group);", ""),
        hotKey("hot-lane-unmonitored", "blind writes never notice a silent group")
            .edit("LaneScheduler", "batch.silence.monitorGroups(batch.jobs(), sharedKeys);", ""),
        hotKey("prepares-not-interrupted", "a whole batch awaits a silent group's Prepare")
            .edit("TxnDeadline", "retryPolicy.onAwaitingPrepares(() -> all.complete(null));", ""),
        hotKey("reads-not-interrupted", "a whole batch awaits a silent group's records")
            .edit("BatchProcessor", "if (isReadingKeys) {", "if (false) {"),
        hotKey("silent-group-not-awaited", "a commit locks a hot key for a silent group")
            .edit("BatchProcessor", "if (silentKey != null) {", "if (false) {"),
        hotKey("new-batch-not-split", "later commands join those that await a silent group")
            .edit("BatchProcessor", "if (!replaceWith(batch.splitIfStalled())) {", "if (true) {"),
        scripted("slow-group-awaited-again", "a group with slow roll calls starves a batch")
            .edit("LaneBatch", "silence.markAwaited(key);", ""),
        scripted("queued-batch-not-interrupted", "a batch that was queued awaits a silent group")
            .edit("JobBatch", "if (isInterrupted) {", "if (false) {"),
        scripted("old-interrupt-kept", "an interrupted read aborts the commit")
            .edit("BatchProcessor", "batch.isInterrupted = false;", ""),
        scripted("silence-never-ends", "a group that was silent once costs a read forever")
            .edit("RollCalls", "silentGroups.clear(group);", ""),
        scripted("only-group-awaited", "a batch of one group reads before it commits")
            .edit("SilenceCheck", "silent.size() < keys.size()", "true"),
        scripted("bulk-batch-stalled", "a slow group cuts up long pipelines")
            .edit("SilenceCheck", "MIN_BULK_JOBS = 64", "MIN_BULK_JOBS = 1_000"),
        scripted("mixed-batch-stalled", "one single command lets a slow group cut up pipelines")
            .edit("SilenceCheck", "SINGLE_JOB = 8", "SINGLE_JOB = 1_000"),
        scripted("chance-key-monitored", "pipelines keep roll calls running")
            .edit("SilenceCheck", "MIN_HOT_REPEATS = 2", "MIN_HOT_REPEATS = 0"),
        scripted("hot-pipelines-unmonitored", "pipelines never notice a silent group")
            .edit("SilenceCheck", "MIN_HOT_REPEATS = 2", "MIN_HOT_REPEATS = 200"),
        scripted("first-shared-key-unmonitored", "two commands on one key notice no silent group")
            .edit("SilenceCheck", "&& (!isPipelined(job)", "&& (false"),
        scripted("lone-batch-interrupted", "a slow group aborts commits that hold up nobody")
            .edit("LaneBatch", "SilenceCheck.sharesKeys(jobs)", "true"),
        scripted("blocked-client-overtaken", "a later blocking command gets the element")
            .edit("SilenceCheck", "jobs.stream().anyMatch(Job::mayBlock)", "false"),
        scripted("busy-leader-silent", "a leader that is always slow counts as silent")
            .edit("GroupRollCaller", "round.needsMajority ? 0 : averageBackgroundNanos", "0"));
  }

  private static Mutant hotKey(String name, String what) {
    return Mutant.of(name, "group commit", what).in(Focus.HOT_KEY_PAUSE).within(20);
  }

  private static Mutant scripted(String name, String what) {
    return Mutant.of(name, "group commit", what).in(Focus.SILENT_GROUP_RULES).within(20);
  }
}
