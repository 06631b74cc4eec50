package dev.flotilla.raft.core;

/**
 * A live, read-only view of a replica's Raft state, from which the node answers the balancers' roll
 * calls. The view is accurate at any moment, even during {@link RaftCore#step}.
 */
public final class CoreView {
  private final ReplicaState replica;

  public CoreView(RaftCore core) {
    this.replica = core.replica;
  }

  public long term() {
    return replica.term();
  }

  /**
   * Returns whether this replica is the leader and its commit index covers all that earlier leaders
   * have committed (hazard H1 in docs/internals/hazards.md).
   */
  public boolean isEstablishedLeader() {
    return replica.isLeader() && replica.committedInTerm();
  }

  public long commitIndex() {
    return replica.commitment.index();
  }

  /** Returns the latest membership in the log, as the same instance until it changes. */
  public Membership membership() {
    return replica.memberships.effective();
  }
}
