package dev.flotilla.raft.core;

import java.util.function.IntToLongFunction;
import java.util.random.RandomGenerator;

/**
 * The Raft state that the components of a {@link RaftCore} share. Each field is changed by only one
 * component.
 */
final class ReplicaState {
  final int self;
  final ReplicaIdentity identity;
  final RaftOptions options;
  final RandomGenerator random;

  /**
   * Maps a node id to the round-trip time if the node is in another data centre, and otherwise to
   * 0. Safety never depends on these values.
   */
  final IntToLongFunction rttNanos;

  final VoteState voteState;
  final EntryLog log;
  final MembershipHistory memberships;

  final Commitment commitment;

  final Outbox out;

  /** The current role. Changed by {@link RoleChange} only. */
  Role role = Role.FOLLOWER;

  /**
   * The leader of the current term, or 0 if unknown or timed out. Changed by {@link RoleChange}
   * only. At most one node per term is ever named here.
   */
  int leader;

  /**
   * The highest index at which a peer reported a committed membership without this node, or 0 if
   * there is none. See {@link #isRemovalReported}.
   */
  private long reportedRemovalIndex;

  /** The monotonic time of the current {@link RaftCore#step}. */
  long nowNanos;

  ReplicaState(
      int self,
      ReplicaIdentity identity,
      RaftOptions options,
      RandomGenerator random,
      IntToLongFunction rttNanos,
      VoteState voteState,
      EntryLog log,
      MembershipHistory memberships,
      Commitment commitment,
      long nowNanos) {
    this.self = self;
    this.identity = identity;
    this.options = options;
    this.random = random;
    this.rttNanos = rttNanos;
    this.voteState = voteState;
    this.log = log;
    this.memberships = memberships;
    this.commitment = commitment;
    this.out = new Outbox(voteState);
    this.nowNanos = nowNanos;
  }

  boolean isLeader() {
    return role == Role.LEADER;
  }

  long term() {
    return voteState.term();
  }

  Quorum quorum() {
    return memberships.quorum();
  }

  /**
   * Returns whether this replica may campaign. It must be a voter of a membership in its log that
   * is, or may be, committed (hazard H49 in docs/internals/hazards.md). The effective membership
   * alone is not enough:
   *
   * <pre>
   *   n3   led {3,4}, appended {4} and restarted: {4} is effective, the commit index is forgotten
   *   n4   has {3,4} effective, and a shorter log than n3
   * </pre>
   *
   * <p>n4 needs the vote of n3, which has the longer log and refuses. So n3 must lead once more,
   * although it is being removed and no longer knows that {3,4} was committed.
   *
   * <p>The voter must also be this incarnation (hazard H50): the latest membership that contains
   * the node has registered it, or no member is registered yet. In a membership not known to be
   * committed, the outgoing voters of a joint configuration do not count: the change may be the one
   * that demotes this node to a learner after a data loss (see {@link MembershipReconciler}), in
   * which case the outgoing voter is its earlier incarnation. Any other outgoing voter still
   * qualifies, as a voter of the previous membership.
   *
   * <p>A replica that was notified of its removal may not campaign either.
   */
  boolean mayCampaign() {
    return !isRemovalReported() && memberships.mayCampaign(self, identity, commitment.index());
  }

  /**
   * Returns whether a campaign of this replica needs the votes of all voters. While it knows of no
   * registered member, it cannot tell a voter without data from one that lost its disk (hazard
   * H50):
   *
   * <pre>
   *   n1, n2, n3 are the group; n1 loses its disk and n4 takes its place; later n2 loses its disk
   *   n1, restarted with its old configuration, and n2 are a majority with empty logs
   * </pre>
   *
   * <p>n3 has the log and refuses. Once the group is initialised, a moment after its first
   * election, a quorum of registered voters is enough. A replica whose incarnation is 0 has no id
   * to register, and always needs only a quorum.
   */
  boolean needsAllVotes() {
    return identity.incarnation() != 0 && !memberships.effective().isInitialised();
  }

  /** Records a peer's report that the membership committed at {@code index} excludes this node. */
  void onRemovalReported(long index) {
    reportedRemovalIndex = Math.max(reportedRemovalIndex, index);
  }

  /**
   * Returns whether a peer reported a removal that this replica's log does not contain (hazard
   * H49). The report stays true, but a later membership in the log may have added the node again,
   * and then takes precedence.
   *
   * <p>The group does not need such a replica as its leader. If the replica's log lacks a committed
   * entry, it could not win. Otherwise, a quorum of the remaining voters also holds everything up
   * to the removal, so one of them can lead. The removed replica still votes: the candidate decides
   * whether the vote counts.
   */
  boolean isRemovalReported() {
    return reportedRemovalIndex != 0 && reportedRemovalIndex >= memberships.effectiveIndex();
  }

  /**
   * Returns whether this replica may vote. It usually may, even if it is not a voter according to
   * its own log: the candidate decides whether the vote counts, by a membership that may not have
   * arrived here yet (hazard H47). It may not vote if another replica of its node is registered, if
   * it replaces a lost one and is not registered yet (hazard H50), or if it knows no membership.
   */
  boolean mayVote() {
    Membership membership = memberships.lastContaining(self, commitment.index());
    if (membership == null) {
      return !memberships.effective().isEmpty() && !identity.replacement();
    }
    long registered = membership.incarnationOf(self);
    return registered == 0 ? !identity.replacement() : registered == identity.incarnation();
  }

  /** Returns whether the membership known to be committed, or a later one, contains the node. */
  boolean isMember(int node) {
    return memberships.lastContaining(node, commitment.index()) != null;
  }

  /**
   * Returns whether the node is not a member according to our log; it may have joined since. False
   * if this replica has no membership yet.
   */
  boolean isNonMember(int node) {
    return !memberships.effective().isEmpty() && !isMember(node);
  }

  /** Returns whether the log lists this incarnation of the node as a member. */
  boolean isKnownMember(int node, long incarnation) {
    return isMember(node) && acceptsIncarnation(node, incarnation);
  }

  /**
   * Returns whether a candidate may count the vote of this incarnation of the node. An unregistered
   * replica counts only until the group is initialised. After that, the node may have voted or
   * acknowledged entries and then lost its data before the group could register it.
   */
  boolean voteCounts(int node, long incarnation) {
    Membership membership = memberships.effective();
    long registered = membership.incarnationOf(node);
    return registered == 0 ? !membership.isInitialised() : registered == incarnation;
  }

  /**
   * Returns whether a leader accepts a node's replica as the member. An unregistered replica is
   * accepted, so its acknowledgements count, although it could lose its data unnoticed. This is
   * safe because its vote does not count (see {@link #voteCounts}): the replica that an electing
   * quorum shares with a committing quorum is always a registered one.
   */
  boolean acceptsIncarnation(int node, long incarnation) {
    Membership membership = memberships.lastContaining(node, commitment.index());
    long registered = membership == null ? 0 : membership.incarnationOf(node);
    return registered == 0 || registered == incarnation;
  }

  MembershipStatus membershipStatus() {
    Membership effective = memberships.effective();
    if (effective.isEmpty()) {
      return MembershipStatus.JOINING;
    }
    Membership membership = memberships.lastContaining(self, commitment.index());
    boolean removalCommitted =
        !effective.contains(self) && memberships.effectiveIndex() <= commitment.index();
    if (membership == null || removalCommitted || isRemovalReported()) {
      return MembershipStatus.REMOVED;
    }
    long registered = membership.incarnationOf(self);
    boolean sameReplica =
        registered == 0 ? !identity.replacement() : registered == identity.incarnation();
    return sameReplica ? MembershipStatus.MEMBER : MembershipStatus.REPLACED;
  }

  /**
   * Returns whether an entry of the current term is committed. Only then is the commit index known
   * to be current (hazard H1).
   */
  boolean committedInTerm() {
    return log.termAt(commitment.index()) == voteState.term();
  }
}
