package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of consistent cuts, the archive, restore and recovery. */
final class BackupMutants {
  private static final int SEEDS = 10;

  private BackupMutants() {}

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "backups", what).in(Focus.CUTS).within(SEEDS);
  }

  static List<Mutant> all() {
    return List.of(
        of("cut-without-the-hold", "logs grow while the leaders are asked for their ends")
            .edit("ReplicaCuts", "requests.delayCommands();", "")
            .edit("ReplicaCuts", "logEnd().getIndex() != end.getIndex()", "end.getIndex() < 0"),
        of("cut-without-step-3", "a leader confirms its position without its followers")
            .in(Focus.DESERTED_LEADERS)
            .edit(
                "ReplicaCuts",
                "var hash = applyQueue.stateHashAt(",
                "if (end.getIndex() > 0) { return CompletableFuture.completedFuture(confirmed.build()); } var hash = applyQueue.stateHashAt("),
        of("no-floor", "a restored cluster counts on from the highest number of its backup")
            .edit("Rebuild", "Math.max(floor, options.minStartIndex())", "highest + 1"),
        of("manifest-first", "a backup's manifest is stored before its objects")
            .edit(
                "ObjectUpload",
                "sentBytes.addAndGet(session.put(prefix + reference.getName(), content));",
                "later.put(prefix + reference.getName(), content);")
            .edit(
                "ObjectUpload",
                "long sentBytes() {",
                "final java.util.Map<String, byte[]> later = new java.util.TreeMap<>(); long sentBytes() {")
            .edit(
                "BackupJob",
                "session.recordBackup(manifest);",
                "for (var object : upload.later.entrySet()) { session.put(object.getKey(), object.getValue()); } session.recordBackup(manifest);"),
        of("prune-a-shared-file", "all objects of a pruned backup go, whoever else names them")
            .edit(
                "RetentionPlan",
                "firstNeeded.putIfAbsent(liveChain, 1L);",
                "firstNeeded.putIfAbsent(liveChain, 1L); generation.backups().stream().filter(gone -> expired.contains(gone.getId())).forEach(gone -> ManifestObjects.objects(gone).forEach(object -> needed.remove(object.getName())));"),
        of("prune-without-reading-back", "a backup counts as whole if the listing has its objects")
            .in(Focus.DAMAGED_BACKUPS)
            .edit(
                "Expiry",
                "integrity.verifyBackup(backup)",
                "generation.damageOf(backup).isEmpty()"),
        of("prune-by-the-groups-time", "the time of meta alone says how old a backup is")
            .in(Focus.WRONG_CLOCKS)
            .edit(
                "RetentionClock",
                "Math.min(clusterNowMillis - clusterMillis, localNowMillis - localMillis)",
                "clusterNowMillis - clusterMillis")
            .edit(
                "ServiceRetentionPeriod",
                "return retentionMillis + skipped;",
                "return retentionMillis;"),
        of("prune-by-the-commands-clock", "the command's clock alone says how old a backup is")
            .in(Focus.WRONG_CLOCKS)
            .edit(
                "RetentionClock",
                "Math.min(clusterNowMillis - clusterMillis, localNowMillis - localMillis)",
                "localNowMillis - localMillis"),
        of(
                "recover-only-committed-entries",
                "a recovery drops what the survivor does not know as committed")
            .edit(
                "SurvivorLog",
                "long last = end().getIndex();",
                "long last = committed().getIndex();"));
  }
}
