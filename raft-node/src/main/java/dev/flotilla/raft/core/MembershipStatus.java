package dev.flotilla.raft.core;

/** Whether a replica is a member of its Raft group, according to the memberships that it knows. */
public enum MembershipStatus {
  MEMBER,
  /** The replica has not yet received a membership. */
  JOINING,
  /**
   * The membership records a different replica id for this node (a replica gets a new random id
   * when it loses its data), or this replica replaces one that lost its data. The replica counts in
   * no quorum until the leader has recorded its id in the membership.
   */
  REPLACED,
  /** The group has removed the replica. */
  REMOVED
}
