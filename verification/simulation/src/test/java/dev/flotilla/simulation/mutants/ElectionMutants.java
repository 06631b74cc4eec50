package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants that break Raft's rules for elections, votes and terms. */
final class ElectionMutants {
  private ElectionMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "vote-answered-before-durable",
                "H10 H11",
                "a vote is answered before it is on disk")
            .in(Focus.ELECTIONS)
            .edit(
                "Election",
                "replica.out.sendWhenDurable(new VoteReply(replica.self, request.from(),"
                    + " replica.term(), grant));",
                "replica.out.sendNow(new VoteReply(replica.self, request.from(), replica.term(),"
                    + " grant));"),
        Mutant.of(
                "vote-request-before-durable",
                "H11",
                "votes are asked for before the own one is on disk")
            .in(Focus.ELECTIONS)
            .edit(
                "Election",
                "replica.out.sendWhenDurable( new VoteRequest(",
                "replica.out.sendNow( new VoteRequest("),
        Mutant.of(
                "vote-forgotten-within-a-term",
                "H12",
                "the next candidate in a term gets a vote too")
            .in(Focus.ELECTIONS)
            .edit(
                "Election",
                "boolean voteAvailable = replica.voteState.vote() == request.from() ||"
                    + " (replica.voteState.vote() == HardState.NO_VOTE && replica.leader == 0);",
                "boolean voteAvailable = replica.role != Role.LEADER;")
            .edit("VoteState", "if (vote != HardState.NO_VOTE) {", "if (term < 0) {")
            .edit(
                "Invariants",
                "term > termBefore || voteBefore == HardState.NO_VOTE || replica.voteState.vote() =="
                    + " voteBefore",
                "true"),
        Mutant.of("vote-not-remembered", "H10", "the vote is not among what is written to disk")
            .in(Focus.ELECTIONS)
            .edit(
                "VoteState",
                "return new HardState(term, vote);",
                "return new HardState(term, HardState.NO_VOTE);")
            .edit("Election", "&& hardState.vote() == replica.self", ""),
        Mutant.of(
                "duplicate-votes-counted", "thesis 3.4", "a repeated answer counts as another vote")
            .in(Focus.ELECTIONS)
            .edit("VoteTally", "granted.add(voter);", "repeated += granted.add(voter) ? 0 : 1;")
            .edit(
                "VoteTally",
                "private final Quorum quorum;",
                "private final Quorum quorum; private int repeated;")
            .edit(
                "VoteTally",
                "if (quorum.isSatisfiedBy(granted::contains)) {",
                "int[] spare = {repeated}; if (quorum.isSatisfiedBy(voter ->"
                    + " granted.contains(voter) || spare[0]-- > 0)) {"),
        Mutant.of("refusals-counted-as-votes", "thesis 3.4", "a refusal counts as a vote")
            .in(Focus.ELECTIONS)
            .edit(
                "Election",
                "votes.record(reply.from(), reply.granted()); actOnOutcome(votes); } void"
                    + " onHardStateDurable",
                "votes.record(reply.from(), true); actOnOutcome(votes); } void"
                    + " onHardStateDurable"),
        Mutant.of(
                "stale-replies-accepted",
                "H18",
                "answers to what was sent in an earlier term count")
            .in(Focus.ELECTIONS)
            .edit("RaftCore", "return reply.term() == replica.term();", "return true;"),
        Mutant.of("freshness-by-length-only", "H14", "the longer log wins, whatever its last term")
            .in(Focus.TAILS)
            .edit(
                "EntryLog",
                "return otherLastTerm > ownTerm || (otherLastTerm == ownTerm && otherLastIndex >="
                    + " lastIndex);",
                "return otherLastIndex >= lastIndex;"),
        Mutant.of("freshness-by-term-only", "H14", "the newer last term wins, whatever the length")
            .in(Focus.ELECTIONS)
            .edit(
                "EntryLog",
                "return otherLastTerm > ownTerm || (otherLastTerm == ownTerm && otherLastIndex >="
                    + " lastIndex);",
                "return otherLastTerm >= ownTerm;"),
        Mutant.of(
                "loyalty-forgotten",
                "H4 H49",
                "a follower that hears its leader elects another one, leases or not")
            .in(Focus.LEASES)
            .edit(
                "Election",
                "return !request.leadershipTransfer() && hasLiveLeader();",
                "return false;")
            .edit("Election", "&& !hasLiveLeader()", "")
            .edit(
                "Election",
                "return replica.options.leaseReads() ? Math.max(deadline,"
                    + " leaderContactNanos + replica.options.electionTimeoutMinNanos()) :"
                    + " deadline;",
                "return deadline;"),
        Mutant.of(
                "hopeless-candidate-keeps-its-term",
                "H15",
                "a leader of an older term is not told so")
            .within(500)
            .in(Focus.TAILS)
            .edit(
                "FollowerHandler",
                "void replyToStaleLeader(Message message) {",
                "void replyToStaleLeader(Message message) { if (message.term() > 0) {"
                    + " return; }")
            .edit(
                "Election",
                "grant ? request.term() : replica.term(),",
                "grant ? request.term() : 0,"));
  }
}
