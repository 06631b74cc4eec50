package dev.flotilla.raft.core;

/** The transitions between Raft roles, which the components of a {@link RaftCore} request. */
interface RoleChange {
  /** Becomes a follower or learner in this or a later term, whose leader is 0 if unknown. */
  void toFollower(long term, int leader);

  void toPreCandidate();

  /** Enters the next term and votes for itself. */
  void toCandidate();

  void toLeader();
}
