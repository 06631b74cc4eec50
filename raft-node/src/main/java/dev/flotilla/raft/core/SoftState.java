package dev.flotilla.raft.core;

/**
 * Reports changes of role, term, leader and membership at the end of a {@link RaftCore#step}.
 * Intermediate states within a step are not reported.
 */
final class SoftState {
  private final ReplicaState replica;
  private Role role;
  private long term;
  private int leader;
  private Membership membership;

  SoftState(ReplicaState replica) {
    this.replica = replica;
    role = replica.role;
    term = replica.term();
    leader = replica.leader;
    membership = replica.memberships.effective();
  }

  void announceChanges() {
    if (role != replica.role || term != replica.term() || leader != replica.leader) {
      role = replica.role;
      term = replica.term();
      leader = replica.leader;
      replica.out.emit(new Effect.RoleChanged(role, term, leader));
    }
    if (membership != replica.memberships.effective()) {
      membership = replica.memberships.effective();
      replica.out.emit(
          new Effect.MembershipChanged(membership, replica.memberships.effectiveIndex()));
    }
  }
}
