package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.simulation.world.Violation;
import java.util.HashSet;
import java.util.Set;

/**
 * Checks that an elected leader has the votes of a quorum, and that each vote comes from the
 * incarnation registered in the leader's membership. An incarnation is a replica's random id, which
 * changes when its disk is lost. The new replica must not count, because it does not know how its
 * predecessor voted (H50 in docs/internals/hazards.md).
 */
final class ElectionChecker {
  private record Vote(int node, long incarnation) {}

  private final String name;
  private final Set<Vote> votes = new HashSet<>();
  private long term;

  ElectionChecker(String name) {
    this.name = name;
  }

  void onVoteGranted(int from, long incarnation, long inTerm) {
    if (inTerm > term) {
      term = inTerm;
      votes.clear();
    }
    if (inTerm == term) {
      votes.add(new Vote(from, incarnation));
    }
  }

  /** Checks a replica that has just become the leader. */
  void checkElected(int self, CoreStatus status) {
    Membership membership = status.membership();
    if (status.membershipTerm() == status.term()) {
      return; // the membership has changed since the election
    }
    Set<Integer> counted = new HashSet<>(Set.of(self));
    for (Vote vote : votes) {
      if (term == status.term()
          && ElectionRestrictionChecker.voteCounts(membership, vote.node(), vote.incarnation())) {
        counted.add(vote.node());
      }
    }
    if (!Majorities.winsElection(membership, counted)) {
      throw new Violation(
          "leaders are elected by those who count",
          "%s leads term %d of %s with the votes of %s; it was given %s"
              .formatted(name, status.term(), membership, counted, votes));
    }
  }
}
