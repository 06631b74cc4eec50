package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.MembershipStatus;
import dev.flotilla.simulation.world.Violation;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Checks at commit time that no replica without the entry could win an election among the running
 * replicas (thesis 3.6.1). This finds bugs that would otherwise show only after a rare election, as
 * in figure 3.7 of the thesis.
 *
 * <p>There are no false positives. A majority has the entry, and an entry of the leader's term at
 * or after its index. So each log of that majority is more up to date than any log without the
 * entry. This remains true, because only leaders with the entry can truncate those logs.
 */
final class Electorate {
  /**
   * A replica that is running.
   *
   * @param holds whether it has the entry, or has compacted it
   */
  record Voter(
      int node,
      long incarnation,
      MembershipStatus membershipStatus,
      Membership membership,
      long lastTerm,
      long lastIndex,
      boolean holds) {

    /** A removed replica votes too: the candidate may know a later membership that includes it. */
    private boolean mayVote() {
      return membershipStatus == MembershipStatus.MEMBER
          || membershipStatus == MembershipStatus.REMOVED;
    }

    private boolean wouldVoteFor(Voter candidate) {
      return mayVote()
          && (candidate.lastTerm > lastTerm
              || (candidate.lastTerm == lastTerm && candidate.lastIndex >= lastIndex));
    }
  }

  private Electorate() {}

  static void check(int group, long index, long term, Collection<Voter> voters) {
    for (Voter candidate : voters) {
      if (!candidate.holds
          && candidate.membershipStatus == MembershipStatus.MEMBER
          && candidate.membership.isVoter(candidate.node)
          && couldWin(candidate, voters)) {
        throw new Violation(
            "what is committed cannot be lost",
            "g%d: entry %d of term %d is committed, and n%d could be elected without it: %s"
                .formatted(group, index, term, candidate.node, voters));
      }
    }
  }

  private static boolean couldWin(Voter candidate, Collection<Voter> voters) {
    Set<Integer> votes =
        voters.stream()
            .filter(voter -> counts(candidate.membership, voter.node, voter.incarnation))
            .filter(voter -> voter.wouldVoteFor(candidate))
            .map(Voter::node)
            .collect(Collectors.toCollection(TreeSet::new));
    return Majorities.winsElection(candidate.membership, votes);
  }

  /**
   * Whether the vote of a replica counts. Once any node's replica is registered, only registered
   * ones count.
   */
  static boolean counts(Membership membership, int node, long incarnation) {
    long registered = membership.incarnationOf(node);
    return registered == 0 ? !membership.isInitialised() : registered == incarnation;
  }
}
