package dev.flotilla.raft.core;

/**
 * An event that drives the Raft algorithm of one replica. The node passes it to {@link
 * RaftCore#step} with the current time, and carries out the resulting {@link Effect}s.
 */
public sealed interface Input {

  /** Time has passed; deadlines may be due. */
  record Tick() implements Input {}

  /** A peer's message arrived, with the sender's incarnation (hazard H50), or 0 without one. */
  record Receive(Message message, long incarnation) implements Input {}

  /**
   * A client proposes a command. The resulting effect repeats the caller's {@code proposalId}, and
   * the entry stores the wall-clock time {@code timestampMillis}.
   */
  record Propose(long proposalId, long timestampMillis, byte[] payload) implements Input {}

  /**
   * A client asks for an index at which a read is linearizable. Answered by {@link
   * Effect.ReadReady} or {@link Effect.ReadRefused}.
   *
   * @param lease whether the leader may answer from its lease, without a quorum round
   */
  record Read(long readId, boolean lease) implements Input {}

  /**
   * Transfers leadership to {@code target}, or to the most up-to-date follower if the target is 0.
   * Answered by {@link Effect.TransferEnded}.
   */
  record TransferLeadership(int target) implements Input {}

  /**
   * Changes the membership. The target must not be joint, and must keep the incarnations that the
   * latest membership in the log records.
   */
  record ChangeMembership(long proposalId, long timestampMillis, Membership target)
      implements Input {}

  /**
   * The last {@link Effect.PersistHardState} emitted before the node's fsync is on disk. Only then
   * does a candidate's vote for itself count (hazard H11). Vote requests are sent after that fsync,
   * so a vote reply proves the same. A sole voter gets no replies, and depends on this input.
   */
  record HardStateDurable(HardState hardState) implements Input {}

  /** The log is on disk up to {@code index}, whose entry has {@code term} (hazard H23). */
  record LogDurable(long index, long term) implements Input {}

  /** The state machine has applied everything up to {@code index}. */
  record Applied(long index) implements Input {}

  /**
   * The state machine's durable state covers {@code index}: compact the log up to there.
   *
   * @param transferNanos how long a snapshot of the state may take to arrive. The leader retains
   *     entries this much longer for a follower that receives one
   * @param hasSpace whether there is enough space to retain entries for a lagging follower instead
   *     of sending it a snapshot that is large or would cross data centres
   * @param isLarge whether a snapshot is larger than the log's size limit
   */
  record Compact(long index, long transferNanos, boolean hasSpace, boolean isLarge)
      implements Input {
    /** Creates a request for a small state, whose snapshot takes negligible time to transfer. */
    public Compact(long index) {
      this(index, /* transferNanos= */ 0, /* hasSpace= */ true, /* isLarge= */ false);
    }
  }

  /** A complete, verified snapshot at {@code base}, sent in {@code term}, is on disk. */
  record SnapshotReceived(int from, long term, SnapshotMeta base) implements Input {}

  /** A snapshot transfer ended. On success the peer holds everything up to {@code index}. */
  record SnapshotSent(int peer, boolean success, long index) implements Input {}

  /**
   * The connection to {@code peer} broke, or was missing when a message had to be sent.
   *
   * @param deferCampaign whether to let other followers campaign first if the peer is the leader.
   *     Set on a recently started node, which would be a slow leader until its JVM has warmed up
   */
  record PeerUnreachable(int peer, boolean deferCampaign) implements Input {
    public PeerUnreachable(int peer) {
      this(peer, /* deferCampaign= */ false);
    }
  }

  /** The peer sent a keep-alive, which replaces heartbeats during {@link Quiescence}. */
  record PeerAlive(int peer) implements Input {}
}
