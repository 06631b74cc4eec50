package dev.flotilla.raft.core;

import java.util.List;

/**
 * An output of {@link RaftCore}: an instruction or notification for the hosting node, which carries
 * out effects in the order in which they were emitted.
 */
public sealed interface Effect {

  enum SendTiming {
    /** The message is sent immediately, in parallel with this node's own disk writes. */
    IMMEDIATE,
    /** The message is sent only once every earlier Append and PersistHardState is on disk. */
    AFTER_DURABLE
  }

  /**
   * Appends these entries to the log. If the first one's index is already in the log, that entry
   * and everything after it are replaced, which truncates a conflicting tail.
   */
  record Append(List<Entry> entries) implements Effect {}

  /** Writes term and vote. These writes and Appends reach the disk in order (hazard H13). */
  record PersistHardState(HardState hardState) implements Effect {}

  record Send(Message message, SendTiming when) implements Effect {}

  /** Entries up to {@code index} are committed and on this node's disk: apply them. */
  record ApplyUpTo(long index) implements Effect {}

  /**
   * The proposal is in the log at {@code index}. It took effect if the entry applied there has the
   * same {@code term}; otherwise another leader's entry replaced it.
   */
  record ProposalAccepted(long proposalId, long index, long term) implements Effect {}

  /** The proposal had no effect and never will. */
  record ProposalRefused(long proposalId, Refusal reason) implements Effect {}

  /**
   * The read may be served from any state that has applied {@code index}.
   *
   * @param leaseEndNanos the end of the leader's lease; the node must check the monotonic clock
   *     <em>after</em> reading the state, and must not reply if this time has been reached (hazard
   *     H5); {@link Long#MAX_VALUE} for a read that a quorum confirmed
   */
  record ReadReady(long readId, long index, long leaseEndNanos) implements Effect {}

  record ReadRefused(long readId, Refusal reason) implements Effect {}

  /** The reason why a request was refused. A refused request had no effect. */
  enum Refusal {
    NOT_LEADER,
    OVERLOADED,
    TRANSFERRING,
    CHANGE_IN_PROGRESS,
    /** The new voters have not caught up yet; a later attempt may succeed. */
    NOT_CAUGHT_UP,
    INVALID
  }

  /** The peer needs entries that are no longer in the log: send it a snapshot. */
  record SnapshotNeeded(int peer) implements Effect {}

  /**
   * Replaces state and log by the received snapshot, whose log position is {@code base}: first
   * reset the log to start after that position, then install the snapshot into the state machine.
   */
  record InstallSnapshot(SnapshotMeta base) implements Effect {}

  /** The log now begins after {@code base}; earlier entries may be deleted. */
  record Compacted(SnapshotMeta base) implements Effect {}

  /** Role, term or known leader changed. {@code leader} is 0 when none is known. */
  record RoleChanged(Role role, long term, int leader) implements Effect {}

  /** A requested leadership transfer ended; {@code newLeader} is 0 when it failed. */
  record TransferEnded(int newLeader, String reason) implements Effect {}

  /**
   * The sender's {@code incarnation} differs from the one that is {@code registered} for its node
   * in the membership (hazard H50). Emitted once per incarnation, and at a limited rate when
   * messages alternate between incarnations.
   */
  record UnknownPeerSeen(int node, long registered, long incarnation) implements Effect {}

  /**
   * A peer reports that the committed membership at {@code index} excludes this node, which was
   * offline when it was removed (hazard H49). Emitted once.
   */
  record RemovalLearned(int from, long index) implements Effect {}

  /**
   * The logs of this replica and of {@code node} have the same term at {@code index} but different
   * checksums. Emitted once per term.
   */
  record LogDiffers(int node, long index) implements Effect {}

  /**
   * This replica's log checksum differs from a quorum's. The replica must discard its log, state
   * and incarnation.
   */
  record LogDiffersFromQuorum(long index) implements Effect {}

  record MembershipChanged(Membership membership, long index) implements Effect {}
}
