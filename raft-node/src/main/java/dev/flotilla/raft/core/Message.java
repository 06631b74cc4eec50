package dev.flotilla.raft.core;

import java.util.List;

/**
 * The messages between replicas of one group. {@code term} is the sender's term, except in a
 * pre-vote request and its grant, where it is the term in which the candidate would campaign (H15).
 */
public sealed interface Message {
  int from();

  int to();

  long term();

  /**
   * Whether this is a heartbeat without a round, or an answer without one. It only shows that its
   * sender is alive: it confirms no read and reveals no loss, so it may overtake other messages.
   */
  default boolean isPulse() {
    return (this instanceof Heartbeat heartbeat && heartbeat.round == HeartbeatRounds.NO_ROUND)
        || (this instanceof HeartbeatReply reply && reply.round == HeartbeatRounds.NO_ROUND);
  }

  /**
   * Asks whether the receiver would vote for the sender in {@code term}. Changes nothing at the
   * receiver (thesis 9.6).
   */
  record PreVoteRequest(int from, int to, long term, long lastLogIndex, long lastLogTerm)
      implements Message {}

  /**
   * A grant carries the request's term, a refusal the sender's own.
   *
   * @param removedAt index of the committed membership that excludes the requesting node (H49); 0
   *     when the sender knows of none
   */
  record PreVoteReply(int from, int to, long term, boolean granted, long removedAt)
      implements Message {
    public PreVoteReply(int from, int to, long term, boolean granted) {
      this(from, to, term, granted, 0);
    }
  }

  /**
   * @param leadershipTransfer the leader itself requested this campaign, so receivers do not check
   *     whether a leader is alive (thesis 3.10)
   */
  record VoteRequest(
      int from, int to, long term, long lastLogIndex, long lastLogTerm, boolean leadershipTransfer)
      implements Message {}

  record VoteReply(int from, int to, long term, boolean granted) implements Message {}

  /**
   * @param prevChain checksum of the leader's log up to {@code prevIndex}, see {@link LogChain}; 0
   *     when unknown
   */
  record AppendEntries(
      int from,
      int to,
      long term,
      long prevIndex,
      long prevTerm,
      int prevChain,
      long commitIndex,
      List<Entry> entries)
      implements Message {
    /** With an unknown checksum. */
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
   * From a follower: its log and the leader's differ at {@code index}, although the terms there are
   * equal. From a leader: a quorum has the leader's log. See {@link LogComparison}.
   */
  record LogDiffers(int from, int to, long term, long index) implements Message {}

  /**
   * @param matchIndex on success, the request's prevIndex plus its number of entries (H19)
   * @param rejectedPrevIndex on refusal, the prevIndex that did not match
   * @param hintIndex on refusal, the highest index at which the logs may agree
   * @param hintTerm on refusal, the follower's term at {@code hintIndex} (H24)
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
   * A heartbeat, which is also a round of ReadIndex.
   *
   * @param round ascends within the leader's term; an answer confirms the reads that arrived before
   *     this round was sent, and no others (H2, H3)
   * @param commitIndex min(the receiver's match index, the leader's commit index) (H20)
   * @param toIncarnation the replica that has that match index (H50): another replica of the node
   *     must ignore {@code commitIndex}; 0 for none
   * @param quiesce the group is idle, and heartbeats may pause; see {@link Quiescence}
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
      this(from, to, term, round, commitIndex, 0, false);
    }

    /** A copy that may overtake other messages; see {@link #isPulse}. */
    public Heartbeat asPulse() {
      return new Heartbeat(
          from, to, term, HeartbeatRounds.NO_ROUND, commitIndex, toIncarnation, false);
    }
  }

  /**
   * @param round the answered round; 0 when the message answers a pulse, or only tells a leader of
   *     an earlier term the current one
   */
  record HeartbeatReply(int from, int to, long term, long round) implements Message {}

  /** Tells the receiver to campaign at once, if its log reaches {@code lastIndex} (thesis 3.10). */
  record TimeoutNow(int from, int to, long term, long lastIndex) implements Message {}
}
