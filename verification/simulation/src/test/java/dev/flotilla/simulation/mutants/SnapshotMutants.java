package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the code that takes, sends and installs snapshots. */
final class SnapshotMutants {
  private SnapshotMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "snapshot-acked-before-durable",
                "H42",
                "a snapshot is acknowledged before the log begins at it on disk")
            .in(Focus.SNAPSHOTS)
            .edit(
                "FollowerHandler",
                "private void acknowledge(int to, long matchIndex) {"
                    + " replica.out.sendWhenDurable(",
                "private void acknowledge(int to, long matchIndex) { replica.out.sendNow("),
        Mutant.of(
                "snapshot-over-a-matching-log",
                "H41",
                "a snapshot replaces a log that holds it and more")
            .within(500)
            .in(Focus.SNAPSHOTS)
            .edit(
                "FollowerHandler",
                "if (log.matches(base.index(), base.term())) {",
                "if (log.matches(base.index(), base.term()) && base.index() < 0) {"),
        Mutant.of(
                "old-snapshot-installed", "H41", "a snapshot behind the commit index is installed")
            .in(Focus.SNAPSHOTS)
            .edit(
                "FollowerHandler", "if (base.index() <= commitIndex) {", "if (base.index() < 0) {")
            .edit(
                "FollowerHandler",
                "if (log.matches(base.index(), base.term())) {",
                "if (base.index() > commitIndex && log.matches(base.index(), base.term())) {")
            .edit("Commitment", "if (index <= commitIndex) { throw", "if (index < 0) { throw")
            .edit(
                "Invariants",
                "require(commit >= commitBefore, \"the commit index never goes back\");",
                ""),
        Mutant.of("snapshot-without-sessions", "H57", "a snapshot does not hold the sessions")
            .in(Focus.SNAPSHOTS)
            .edit(
                "InMemoryEngine",
                "EngineImage.write(disk, target + \"/\" + IMAGE, entries);",
                "NavigableMap<byte[], byte[]> fewer = new TreeMap<>(entries);"
                    + " fewer.keySet().removeIf(key -> (key[0] & 0xFF) < 0xFF && key[2] =="
                    + " 0x10); EngineImage.write(disk, target + \"/\" + IMAGE, fewer);"),
        Mutant.of(
                "install-keeps-cached-revisions",
                "H40",
                "revisions remembered before a snapshot outlive it")
            .in(Focus.SNAPSHOTS)
            .edit(
                "KvState",
                "Arrays.fill(slotRevisions, NOT_LOADED);",
                "if (applied().index() == 0) { Arrays.fill(slotRevisions, NOT_LOADED); }"),
        Mutant.of(
                "stored-sessions-taken-for-new",
                "H57",
                "the filter of sessions ignores those that were loaded")
            .in(Focus.SNAPSHOTS)
            .edit("SessionFilter", "state.applied().index() == 0", "true"),
        Mutant.of(
                "watch-over-a-gap",
                "design 6",
                "a replica that got a snapshot seems to know the changes before it")
            .in(Focus.SNAPSHOTS)
            .edit("ChangeHistory", "oldest = appliedIndex + 1;", ""),
        Mutant.of(
                "install-keeps-the-expiry-floor",
                "H40",
                "what is known of expiry before a snapshot outlives it")
            .within(500)
            .in(Focus.SNAPSHOTS)
            .edit("EngineStateMachine", "state.load(); expiry.load();", "state.load();"),
        Mutant.of(
                "failed-snapshot-never-retried",
                "H43",
                "a follower whose snapshot failed is given up")
            .in(Focus.SNAPSHOTS)
            .edit(
                "ReplicationPlan",
                "progress.toProbe(progress.matchIndex + 1); progress.pause(round);" + " return;",
                "return;"),
        Mutant.of(
                "snapshot-name-not-synced",
                "H33",
                "the folder is not synced after a snapshot got its name")
            .in(Focus.SNAPSHOTS)
            .edit(
                "SnapshotStore",
                "disk.rename(finishedDirectory, snapshot.directory());"
                    + " disk.syncDirectory(directory);",
                "disk.rename(finishedDirectory, snapshot.directory());"),
        Mutant.of(
                "snapshot-files-not-compared",
                "H39 H42",
                "files of a snapshot are not compared with their checksums")
            .within(500)
            .in(Focus.TRANSFERS)
            .edit(
                "IncomingSnapshot",
                "boolean same = reader.size() == expected.getSizeBytes() && reader.crc32c() =="
                    + " expected.getCrc32C();",
                "boolean same = true;"));
  }
}
