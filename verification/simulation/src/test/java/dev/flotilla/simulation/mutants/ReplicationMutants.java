package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of log replication, acknowledgement and commitment. */
final class ReplicationMutants {
  private ReplicationMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "older-term-committed-by-counting",
                "H22",
                "an entry of an older term is committed by counting")
            .in(Focus.TAILS)
            .edit("Replication", "|| replica.log.termAt(quorumIndex) != replica.term()", ""),
        Mutant.of(
                "commit-without-min",
                "H20",
                "the commit index is taken over beyond what the request verified")
            .in(Focus.TAILS)
            .edit(
                "FollowerHandler",
                "Math.min(request.commitIndex(), verifiedIndex)",
                "Math.min(request.commitIndex(), log.lastIndex())"),
        Mutant.of(
                "heartbeat-commit-without-min",
                "H20",
                "heartbeats carry the plain commit index, and followers take it")
            .in(Focus.TAILS)
            .edit(
                "HeartbeatRounds",
                "long commit = Math.min(progress.matchIndex, replica.commitment.index());",
                "long commit = replica.commitment.index();")
            .edit(
                "FollowerHandler",
                "replica.commitment.advanceTo(heartbeat.commitIndex(), replica.log);",
                "replica.commitment.advanceTo(Math.min(heartbeat.commitIndex(),"
                    + " replica.log.lastIndex()), replica.log);"),
        Mutant.of(
                "ack-before-fsync",
                "H27 H35",
                "a follower acknowledges entries before they are on disk")
            .in(Focus.CRASHES)
            .edit(
                "FollowerHandler",
                "private void accept(AppendEntries request, long matchIndex) {"
                    + " replica.out.sendWhenDurable(",
                "private void accept(AppendEntries request, long matchIndex) {"
                    + " replica.out.sendNow("),
        Mutant.of(
                "match-from-heartbeat",
                "H19",
                "an answer to a heartbeat counts for everything sent so far")
            .in(Focus.TAILS)
            .edit(
                "Replication",
                "case REPLICATE -> { if (progress.inflights.hasOlderThan(round)) {",
                "case REPLICATE -> { progress.matchIndex = Math.max(progress.matchIndex,"
                    + " progress.nextIndex - 1); if (progress.inflights.hasOlderThan(round)) {"),
        Mutant.of(
                "repeated-append-cuts-the-tail",
                "H21",
                "an append that repeats known entries cuts what follows them")
            .in(Focus.TAILS)
            .edit(
                "FollowerHandler",
                "return true; // duplicate: must not truncate the entries that follow (hazard H21)",
                "if (alreadyStored == 0 || index - 1 <= Math.max(baseIndex,"
                    + " replica.commitment.index())) { return true; } alreadyStored--; index--;"),
        Mutant.of(
                "logs-not-compared",
                "thesis 3.5",
                "an append is taken without looking at the term before it")
            .in(Focus.TAILS)
            .edit(
                "FollowerHandler",
                "!log.matches(request.prevIndex(), request.prevTerm())",
                "request.prevIndex() > log.lastIndex()"),
        Mutant.of(
                "checksum-of-another-entry-kept",
                "thesis 3.5",
                "a compacted log begins with the checksum of its last entry")
            .in(Focus.SNAPSHOTS)
            .edit(
                "ReplicationPlan",
                "replica.log.checksumAt(index),",
                "replica.log.checksumAt(replica.log.lastIndex()),"),
        Mutant.of("lost-append-not-noticed", "H43", "an append that got lost is not sent again")
            .in(Focus.TAILS)
            .edit(
                "Replication",
                "if (progress.inflights.hasOlderThan(round)) {",
                "if (progress.inflights.hasOlderThan(0)) {"),
        Mutant.of("lost-probe-not-noticed", "H43", "a probe that got lost is waited for, for ever")
            .in(Focus.TAILS)
            .edit(
                "Replication",
                "if (progress.paused && progress.pausedRound < round) {",
                "if (progress.paused && progress.pausedRound < 0) {"),
        Mutant.of(
                "uncommitted-bytes-never-freed",
                "H52",
                "what was committed still counts as backlog")
            .edit("Replication", "uncommitted.onCommitted(quorumIndex);", ""),
        Mutant.of(
                "leader-without-quorum-goes-on",
                "H16 H25",
                "a leader that nobody answers stays leader")
            .in(Focus.TAILS)
            .edit(
                "RaftCore",
                "if (heartbeats.quorumLost()) {",
                "if (heartbeats.quorumLost() && replica.term() < 0) {"));
  }
}
