package dev.flotilla.raft.core;

import java.util.HashSet;
import java.util.Set;

/**
 * Counts the votes or pre-votes of one election. Duplicate replies count once, and a refusal never
 * revokes a grant.
 */
final class VoteTally {
  enum Outcome {
    PENDING,
    WON,
    LOST
  }

  private final Quorum quorum;

  /**
   * Whether the vote must be unanimous, as in a new group's first election. Voters that have lost
   * their disks look like those of a new group. A majority of them could otherwise elect a leader
   * with an empty log, although another voter still has the group's data.
   */
  private final boolean requiresAllVoters;

  private final Set<Integer> granted = new HashSet<>();
  private final Set<Integer> refused = new HashSet<>();

  VoteTally(Quorum quorum, boolean requiresAllVoters) {
    this.quorum = quorum;
    this.requiresAllVoters = requiresAllVoters;
  }

  void record(int voter, boolean grant) {
    if (grant) {
      granted.add(voter);
      refused.remove(voter);
    } else if (!granted.contains(voter)) {
      refused.add(voter);
    }
  }

  Outcome outcome() {
    if (requiresAllVoters) {
      if (quorum.allMatch(granted::contains)) {
        return Outcome.WON;
      }
      return quorum.anyMatch(refused::contains) ? Outcome.LOST : Outcome.PENDING;
    }
    if (quorum.isSatisfiedBy(granted::contains)) {
      return Outcome.WON;
    }
    return quorum.isBlockedBy(refused::contains) ? Outcome.LOST : Outcome.PENDING;
  }
}
