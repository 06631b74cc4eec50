package dev.flotilla.raft.core;

/** An event for a replica. The time is a separate parameter of the step. */
public sealed interface Input {

  /** Time has passed; deadlines may be due. */
  record Tick() implements Input {}

  /**
   * A peer's message arrived.
   *
   * @param incarnation of the replica that sent it (H50); 0 for none
   */
  record Receive(Message message, long incarnation) implements Input {}

  /**
   * A client proposes a command.
   *
   * @param proposalId chosen by the caller and repeated in the answer
   * @param stampMillis the wall clock, stored in the entry
   */
  record Propose(long proposalId, long stampMillis, byte[] payload) implements Input {}

  /**
   * A client asks for an index at which a read is linearizable. Answered by {@link
   * Effect.ReadReady} or {@link Effect.ReadRefused}.
   *
   * @param lease whether the leader may answer from its lease, without a quorum round
   */
  record Read(long readId, boolean lease) implements Input {}

  /**
   * Transfers leadership to {@code target}; 0 = the best follower. Answered by {@link
   * Effect.TransferEnded}.
   */
  record TransferLeadership(int target) implements Input {}

  /**
   * Changes the membership.
   *
   * @param target the wanted voters and learners, not joint. Derived from the effective membership,
   *     whose registered incarnations it keeps
   */
  record ChangeMembership(long proposalId, long stampMillis, Membership target) implements Input {}

  /**
   * The last {@link Effect.PersistHardState} emitted before the node's fsync is on disk. Only then
   * does a candidate's vote for itself count (H11). A replica that is a quorum alone has no other
   * way to know.
   */
  record HardStateDurable(HardState hardState) implements Input {}

  /** The log is on disk up to {@code index}, whose entry has {@code term} (H23). */
  record LogDurable(long index, long term) implements Input {}

  /** The state machine has applied everything up to {@code index}. */
  record Applied(long index) implements Input {}

  /**
   * The state machine's durable state covers {@code index}: compact the log up to there.
   *
   * @param transferNanos how long a snapshot of the state may take to arrive. A follower that gets
   *     one has this much more time to catch up
   * @param hasRoom whether the log may grow for followers whose snapshot would be expensive
   * @param isLarge whether a snapshot is larger than the log may become
   */
  record Compact(long index, long transferNanos, boolean hasRoom, boolean isLarge)
      implements Input {
    /** For a small state. */
    public Compact(long index) {
      this(index, 0, true, false);
    }
  }

  /** A complete, verified snapshot is on disk. Node {@code from} sent it in {@code term}. */
  record SnapshotReceived(int from, long term, SnapshotMeta base) implements Input {}

  /**
   * The snapshot transfer to {@code peer} ended. On success the peer holds everything up to {@code
   * index}.
   */
  record SnapshotSent(int peer, boolean success, long index) implements Input {}

  /**
   * The connection to {@code peer} broke, or was missing when a message had to be sent.
   *
   * @param deferCampaign if the peer is the leader, let other followers campaign first
   */
  record PeerUnreachable(int peer, boolean deferCampaign) implements Input {
    public PeerUnreachable(int peer) {
      this(peer, false);
    }
  }

  /** The node {@code peer} sent a keep-alive. Matters only while the group is quiescent. */
  record PeerAlive(int peer) implements Input {}
}
