package dev.flotilla.raft.core;

/**
 * Distinguishes a replica from earlier replicas of the same node, so that a group can detect a node
 * that lost its data (hazard H50 in docs/internals/hazards.md).
 *
 * @param incarnation a random id chosen when the replica was created; 0 only in {@link #NONE}
 * @param replacement whether the node created this replica after finding that an earlier one had
 *     lost data, which may include votes and acknowledged entries. A replacement neither votes nor
 *     campaigns before a membership records its incarnation. A node whose whole disk was wiped
 *     cannot detect the loss, and need not: a group that has recorded the earlier incarnation does
 *     not count the new one
 */
public record ReplicaIdentity(long incarnation, boolean replacement) {
  /** The identity of a replica without an incarnation. */
  public static final ReplicaIdentity NONE = new ReplicaIdentity(0, /* replacement= */ false);

  public static ReplicaIdentity of(long incarnation) {
    return new ReplicaIdentity(incarnation, /* replacement= */ false);
  }
}
