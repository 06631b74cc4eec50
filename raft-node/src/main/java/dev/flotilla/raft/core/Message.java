package dev.flotilla.raft.core;

import java.util.List;

/**
 * A Raft message between two replicas of one group. {@code term} is the sender's term, except in a
 * pre-vote request and its grant, where it is the term of the intended campaign (hazard H15).
 */
public sealed interface Message {
  int from();

  int to();

  long term();

  /**
   * Returns whether this message is a pulse: a heartbeat or heartbeat reply without a round number
   * (see {@link Heartbeat}). A numbered heartbeat confirms reads, and must stay in order, because
   * its reply implies that earlier unanswered messages were lost. A pulse only shows that its
   * sender is alive, so it may overtake other messages.
   */
  default boolean isPulse() {
    return (this instanceof Heartbeat heartbeat && heartbeat.round == HeartbeatRounds.NO_ROUND)
        || (this instanceof HeartbeatReply reply && reply.round == HeartbeatRounds.NO_ROUND);
  }

  /**
   * Asks whether the receiver would vote for the sender in {@code term}. Changes nothing at the
   * receiver (Raft thesis §9.6).
   */
  record PreVoteRequest(int from, int to, long term, long lastLogIndex, long lastLogTerm)
      implements Message {}

  /**
   * The reply to a pre-vote request. A grant carries the request's term, a refusal the sender's
   * own.
   *
   * @param removedAt the index of the committed membership that excludes the requesting node
   *     (hazard H49), or 0 if the sender knows of none
   */
  record PreVoteReply(int from, int to, long term, boolean granted, long removedAt)
      implements Message {
    public PreVoteReply(int from, int to, long term, boolean granted) {
      this(from, to, term, granted, 0);
    }
  }

  /**
   * Raft's RequestVote. With {@code leadershipTransfer}, the leader itself requested this campaign,
   * so receivers do not check whether a leader is alive (Raft thesis §3.10).
   */
  record VoteRequest(
      int from, int to, long term, long lastLogIndex, long lastLogTerm, boolean leadershipTransfer)
      implements Message {}

  record VoteReply(int from, int to, long term, boolean granted) implements Message {}

  /**
   * Replicates the entries that follow {@code prevIndex}.
   *
   * @param prevChecksum the leader's {@link LogChain} at {@code prevIndex}, or 0 if unknown
   */
  record AppendEntries(
      int from,
      int to,
      long term,
      long prevIndex,
      long prevTerm,
      int prevChecksum,
      long commitIndex,
      List<Entry> entries)
      implements Message {
    /** Creates a request with an unknown checksum. */
    public AppendEntries(
        int from,
        int to,
        long term,
        long prevIndex,
        long prevTerm,
        long commitIndex,
        List<Entry> entries) {
      this(from, to, term, prevIndex, prevTerm, LogChain.UNKNOWN, commitIndex, entries);
    }
  }

  /**
   * Reports a log checksum mismatch. From a follower, the message means that its log and the
   * leader's differ at {@code index}, although the terms there are equal. From a leader, it means
   * that a quorum shares the leader's log, so the follower's is corrupt and must be discarded. See
   * {@link LogComparison}.
   */
  record LogDiffers(int from, int to, long term, long index) implements Message {}

  /**
   * A follower's acknowledgement or refusal of an {@link AppendEntries}.
   *
   * @param matchIndex on success, the request's prevIndex plus its number of entries (hazard H19)
   * @param rejectedPrevIndex on refusal, the prevIndex that did not match
   * @param hintIndex on refusal, the highest index at which the logs may agree
   * @param hintTerm on refusal, the follower's term at {@code hintIndex} (hazard H24)
   */
  record AppendEntriesReply(
      int from,
      int to,
      long term,
      boolean success,
      long matchIndex,
      long rejectedPrevIndex,
      long hintIndex,
      long hintTerm)
      implements Message {}

  /**
   * A leader's heartbeat, which also serves as the quorum check of ReadIndex.
   *
   * @param round the number of the broadcast, which ascends within the leader's term; a reply
   *     confirms only the reads that arrived before this round was sent (hazards H2, H3)
   * @param commitIndex the minimum of the receiver's match index and the leader's commit index
   *     (hazard H20)
   * @param toIncarnation the incarnation that has that match index, or 0 if there is none. Any
   *     other must ignore {@code commitIndex} (hazard H50)
   * @param quiesce whether heartbeats may pause because the group is idle; see {@link Quiescence}
   */
  record Heartbeat(
      int from,
      int to,
      long term,
      long round,
      long commitIndex,
      long toIncarnation,
      boolean quiesce)
      implements Message {
    public Heartbeat(int from, int to, long term, long round, long commitIndex) {
      this(from, to, term, round, commitIndex, 0, /* quiesce= */ false);
    }

    /** Returns a copy that may overtake other messages; see {@link #isPulse}. */
    public Heartbeat asPulse() {
      return new Heartbeat(
          from,
          to,
          term,
          HeartbeatRounds.NO_ROUND,
          commitIndex,
          toIncarnation,
          /* quiesce= */ false);
    }
  }

  /**
   * Acknowledges a heartbeat round. The round is 0 if the message replies to a pulse or only
   * reports the current term to a stale leader.
   */
  record HeartbeatReply(int from, int to, long term, long round) implements Message {}

  /** Tells the receiver to campaign now, if its log reaches {@code lastIndex} (thesis §3.10). */
  record TimeoutNow(int from, int to, long term, long lastIndex) implements Message {}
}
