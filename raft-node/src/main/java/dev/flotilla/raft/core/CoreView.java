package dev.flotilla.raft.core;

/** What a roll call learns of a replica. It is right at any moment, also within a step. */
public final class CoreView {
  private final ReplicaState replica;

  public CoreView(RaftCore core) {
    this.replica = core.replica;
  }

  public long term() {
    return replica.term();
  }

  /** Whether it leads, and its commit index covers all that earlier leaders have committed (H1). */
  public boolean isEstablishedLeader() {
    return replica.isLeader() && replica.committedInTerm();
  }

  public long commitIndex() {
    return replica.commitment.index();
  }

  /** The same object until it changes. */
  public Membership membership() {
    return replica.memberships.effective();
  }
}
