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

  /** Whether the vote must be unanimous; see {@link Quorum#allMatch}. */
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
