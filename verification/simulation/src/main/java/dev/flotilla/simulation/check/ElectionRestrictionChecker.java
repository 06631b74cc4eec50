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
 * replicas (the election restriction, section 3.6.1 of Ongaro's Raft thesis). This check finds bugs
 * that would otherwise show only after a rare election, as in figure 3.7 of the thesis.
 *
 * <p>There are no false positives. A majority has the entry, and an entry of the leader's term at
 * or after its index. Each log of that majority is therefore more up to date than any log without
 * the entry. This remains true, because only leaders with the entry can truncate those logs.
 */
final class ElectionRestrictionChecker {
  /**
   * A running replica.
   *
   * @param incarnation the replica's random id, which changes when its disk is lost
   * @param hasEntry whether the replica's log contains the entry or has compacted it
   */
  record Voter(
      int node,
      long incarnation,
      MembershipStatus membershipStatus,
      Membership membership,
      long lastTerm,
      long lastIndex,
      boolean hasEntry) {

    /**
     * Returns whether the replica grants votes. A removed replica does, because the candidate may
     * know a later membership that includes it.
     */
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

  private ElectionRestrictionChecker() {}

  static void check(int group, long index, long term, Collection<Voter> voters) {
    for (Voter candidate : voters) {
      if (!candidate.hasEntry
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
            .filter(voter -> voteCounts(candidate.membership, voter.node, voter.incarnation))
            .filter(voter -> voter.wouldVoteFor(candidate))
            .map(Voter::node)
            .collect(Collectors.toCollection(TreeSet::new));
    return Majorities.winsElection(candidate.membership, votes);
  }

  /**
   * Returns whether a replica's vote counts. A membership records each member's incarnation, to
   * exclude a replica that has lost its disk. A new group has recorded none yet, and counts every
   * vote.
   */
  static boolean voteCounts(Membership membership, int node, long incarnation) {
    long registered = membership.incarnationOf(node);
    return registered == 0 ? !membership.isInitialised() : registered == incarnation;
  }
}
