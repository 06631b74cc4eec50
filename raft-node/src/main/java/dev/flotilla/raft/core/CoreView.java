package dev.flotilla.raft.core;

/**
 * A live, read-only view of the Raft state that is needed to answer a client's own ReadIndex-style
 * quorum check. The view is accurate at any moment, even during {@link RaftCore#step}.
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
