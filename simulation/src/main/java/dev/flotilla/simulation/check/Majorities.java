package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.Membership;
import java.util.Set;

/** Computes quorums independently of the core, so that the checks do not share its bugs. */
final class Majorities {
  private Majorities() {}

  /** Whether the nodes are a majority of the voters; of both sets, if the membership is joint. */
  static boolean isQuorum(Membership membership, Set<Integer> nodes) {
    return isMajority(membership.voters(), nodes)
        && (!membership.isJoint() || isMajority(membership.outgoingVoters(), nodes));
  }

  /** Before any replica is registered, an election needs the votes of all members. */
  static boolean winsElection(Membership membership, Set<Integer> votes) {
    return membership.isInitialised()
        ? isQuorum(membership, votes)
        : votes.containsAll(membership.voters()) && votes.containsAll(membership.outgoingVoters());
  }

  private static boolean isMajority(Set<Integer> voters, Set<Integer> nodes) {
    return voters.stream().filter(nodes::contains).count() > voters.size() / 2;
  }
}
