package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of ReadIndex and lease reads. */
final class ReadMutants {
  private ReadMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "read-before-commit-of-the-term",
                "H1",
                "a new leader reads before an entry of its term is committed")
            .in(Focus.READS)
            .edit(
                "ReadIndex",
                "boolean committedInTerm = replica.committedInTerm();",
                "boolean committedInTerm = true;")
            .edit(
                "ReadIndex",
                "if (nextBatch.count > 0 && replica.committedInTerm()) {",
                "if (nextBatch.count > 0) {"),
        Mutant.of(
                "read-joins-an-older-round",
                "H2 H3",
                "a read is confirmed by any answer that comes after it")
            .in(Focus.READS)
            .edit(
                "ReadIndex",
                "nextBatch.round = rounds.current();",
                "nextBatch.round = Math.min(rounds.current(), rounds.confirmedRound() + 1);"),
        Mutant.of(
                "read-without-a-quorum", "H3", "a read does not wait for its round to be answered")
            .in(Focus.READS)
            .edit(
                "ReadIndex",
                "long confirmed = inFlight.isEmpty() ? 0 : rounds.confirmedRound();",
                "long confirmed = inFlight.isEmpty() ? 0 : rounds.current();"),
        Mutant.of(
                "lease-from-the-answer",
                "H4",
                "a lease begins when the answer arrives, not when the round was sent")
            .in(Focus.LEASES)
            .edit(
                "HeartbeatRounds",
                "progress.ackedRoundSentNanos = sentNanos[(int) (replyRound % TRACKED_ROUNDS)];",
                "progress.ackedRoundSentNanos = replica.nowNanos;"),
        Mutant.of("lease-kept-in-a-transfer", "H7", "a lease outlives a leadership transfer")
            .within(500)
            .in(Focus.LEASES)
            .edit("ReadIndex", "&& !transfer.hasForfeitedLease()", "")
            .edit(
                "ReadIndex",
                "if (transfer.hasSentTimeoutNow()) {",
                "if (transfer.hasSentTimeoutNow() && !lease) {"),
        Mutant.of(
                "deadline-ignores-time-ahead",
                "H57",
                "a deadline is not translated for a group whose time is ahead")
            .in(Focus.DEADLINES_AFTER_A_JUMP)
            .edit("LeaderClock", "level >= Levels.V0_8 ? publishedAheadMillis : 0", "0"),
        Mutant.of("expiry-reported-ahead", "H57", "a reported deadline includes the time ahead")
            .in(Focus.DEADLINES_AFTER_A_JUMP)
            .within(10)
            .edit("TimeAhead", "Math.max(1, groupMillis - aheadMillis)", "groupMillis"),
        Mutant.of("time-by-the-wall-clock", "H5", "timeouts and leases follow the wall clock")
            .in(Focus.LEASES)
            .edit(
                "NodeRecovery",
                "this.env = env;",
                "dev.flotilla.raft.env.Clock clock = env.clock(); this.env = new"
                    + " NodeEnvironment( new dev.flotilla.raft.env.Clock() { private long"
                    + " lastNanos; @Override public long nanoTime() { lastNanos ="
                    + " Math.max(lastNanos, clock.wallMillis() * 1_000_000); return lastNanos;"
                    + " } @Override public long wallMillis() { return clock.wallMillis(); } },"
                    + " env.disk(), env.transport(), env.random());"));
  }
}
