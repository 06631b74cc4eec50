package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.Membership;
import java.util.Set;

/**
 * Computes quorums independently of the Raft implementation, so that the simulator's checks do not
 * share its bugs.
 */
final class Majorities {
  private Majorities() {}

  /**
   * Returns whether the nodes are a majority of the voters, or of both voter sets during joint
   * consensus.
   */
  static boolean isQuorum(Membership membership, Set<Integer> nodes) {
    return isMajority(membership.voters(), nodes)
        && (!membership.isJoint() || isMajority(membership.outgoingVoters(), nodes));
  }

  /**
   * Returns whether the votes elect a leader. An election must be unanimous until a new group's
   * membership is initialised, that is, records the random id by which each replica is told apart
   * from a successor that lost its data.
   */
  static boolean winsElection(Membership membership, Set<Integer> votes) {
    return membership.isInitialised()
        ? isQuorum(membership, votes)
        : votes.containsAll(membership.voters()) && votes.containsAll(membership.outgoingVoters());
  }

  private static boolean isMajority(Set<Integer> voters, Set<Integer> nodes) {
    return voters.stream().filter(nodes::contains).count() > voters.size() / 2;
  }
}
