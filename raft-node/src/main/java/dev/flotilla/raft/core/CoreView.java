package dev.flotilla.raft.core;

/**
 * A live, read-only view of a replica's Raft state. The node uses the view to answer balancers,
 * which confirm a leader by querying a quorum themselves, as in ReadIndex. The view is accurate at
 * any moment, even during {@link RaftCore#step}.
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

  /**
   * Returns the latest membership in the log. The same instance is returned until the membership
   * changes.
   */
  public Membership membership() {
    return replica.memberships.effective();
  }
}
