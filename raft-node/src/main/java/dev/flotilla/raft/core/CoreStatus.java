package dev.flotilla.raft.core;

import java.util.List;

/**
 * An immutable view of a replica's Raft state, for status pages, metrics and invariant checks.
 *
 * @param leader the leader's node id, or 0 if unknown
 * @param base the position just before the log's first entry
 * @param lastChain the chained checksum of the log up to its last entry, or 0 if unknown
 * @param sinceLeaderContactNanos the time since the last message from a leader; 0 on the leader
 *     itself, and {@link Long#MAX_VALUE} if there never was one
 * @param leaseEndNanos the monotonic time until which a leader serves reads without contacting a
 *     quorum; in the distant past if there is no lease
 * @param membership the latest membership in the log, committed or not
 * @param membershipIndex the membership's log index, or the index of {@code base} if that is later
 * @param membershipTerm the term of the entry at that index; memberships are ordered by term, then
 *     by index
 * @param membershipSettled whether the membership is known to be committed and is not joint
 * @param membershipStatus whether this replica is a member, is joining, or was replaced or removed
 * @param incarnation this replica's random id, which changes when the replica loses its data
 * @param unknownPeerMessages the number of messages since startup whose sender's incarnation
 *     differed from the one in the membership
 * @param elections how often this replica has become a candidate since startup
 * @param transferring whether a leadership transfer is in progress
 */
public record CoreStatus(
    Role role,
    long term,
    int vote,
    int leader,
    long commitIndex,
    long appliedIndex,
    long durableIndex,
    SnapshotMeta base,
    long lastIndex,
    long lastTerm,
    int lastChain,
    long sinceLeaderContactNanos,
    long leaseEndNanos,
    Membership membership,
    long membershipIndex,
    long membershipTerm,
    boolean membershipSettled,
    MembershipStatus membershipStatus,
    long incarnation,
    long unknownPeerMessages,
    List<PeerStatus> peers,
    long elections,
    boolean transferring) {

  /**
   * The leader's view of one follower.
   *
   * @param state {@code probe}, {@code replicate}, {@code snapshot}, or {@code differs} if the
   *     follower's log checksum does not match the leader's
   * @param unknownIncarnation an ignored incarnation that sends messages as this node, or 0
   * @param caughtUp whether a learner could be promoted now
   */
  public record PeerStatus(
      int node,
      String state,
      long matchIndex,
      long nextIndex,
      long sinceContactNanos,
      long unknownIncarnation,
      boolean caughtUp) {}
}
