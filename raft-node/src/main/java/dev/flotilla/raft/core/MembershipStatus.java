package dev.flotilla.raft.core;

/** Whether a replica is a member of its Raft group, according to the memberships that it knows. */
public enum MembershipStatus {
  MEMBER,
  /** The replica has not yet received a membership. */
  JOINING,
  /**
   * The membership records another incarnation for this node, or this replica replaces one that
   * lost its data. It counts in no quorum until the leader has registered it.
   */
  REPLACED,
  /** The group has removed the replica. */
  REMOVED
}
