package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One round of a group's roll call, which serves the reads that arrived before it was sent. */
final class RollCallRound {
  private enum ReplyState {
    PENDING,
    RECEIVED,
    REFUSED
  }

  /** A voter that was asked for its term. */
  static final class VoterQuery {
    final int node;
    private ReplyState state = ReplyState.PENDING;
    private long term;
    private long incarnation;

    private VoterQuery(int node) {
      this.node = node;
    }

    void onReply(Reply reply) {
      state =
          reply.getOutcome() == Outcome.OUTCOME_APPLIED ? ReplyState.RECEIVED : ReplyState.REFUSED;
      term = reply.getTerm();
      incarnation = reply.getIncarnation();
    }

    boolean isPending() {
      return state == ReplyState.PENDING;
    }

    /**
     * Returns whether this reply confirms the leader. A replica that has lost its state may have
     * forgotten a vote for a later leader, and report too low a term. Such a loss changes the
     * replica's incarnation (a random id), so the reply counts only if its incarnation is the one
     * in the leader's list of voters. If the list has none yet (0), a loss cannot be ruled out.
     */
    private boolean confirms(Voter voter, long leaderTerm) {
      return state == ReplyState.RECEIVED
          && term <= leaderTerm
          && incarnation != 0
          && incarnation == voter.getIncarnation();
    }
  }

  final GroupView.Leader leader;
  final long sentNanos;
  final GroupLiveness.Wait leaderWait;

  /** The cache's position in the leader's log of invalidated keys when this round was sent. */
  final GroupCache.Cursor cursor;

  /** The keys whose records the leader is asked to return for the cache. */
  final List<ByteString> requestedKeys;

  final List<VoterQuery> voterQueries = new ArrayList<>(2);

  /**
   * The reads that wait for this round. After the leader's response, only those whose records are
   * cached or were returned remain. Empty once they have fallen back to uncached reads from the
   * leader.
   */
  List<Lookup> lookups;

  /** The requested keys that the leader omitted from its response. */
  Set<ByteString> omittedKeys = Set.of();

  /** The longest round-trip time to a queried node, or 0 within a data centre. */
  long wanRttNanos;

  /** False if the round serves only speculative reads, whose commits validate them. */
  boolean needsMajority;

  boolean leaderHasAnswered;

  // The leadership and the cache's epoch are copied, because later rounds may change them before
  // this round is confirmed.
  @Nullable Leadership leadership;
  long term;
  long logEpoch;

  /** Whether all voters have been queried, because one was slow. */
  boolean hedged;

  /** Whether other groups delay their next rounds until this one ends, to share messages. */
  boolean blocksOtherGroups;

  /** Whether this round has taken so long that the group's reads bypass the cache. */
  boolean stalled;

  RollCallRound(
      GroupView.Leader leader,
      long sentNanos,
      GroupCache.Cursor cursor,
      List<Lookup> lookups,
      List<ByteString> requestedKeys,
      GroupLiveness.Wait leaderWait) {
    this.leaderWait = leaderWait;
    this.leader = leader;
    this.sentNanos = sentNanos;
    this.cursor = cursor;
    this.lookups = lookups;
    this.requestedKeys = requestedKeys;
  }

  VoterQuery addQuery(int node) {
    VoterQuery voter = new VoterQuery(node);
    voterQueries.add(voter);
    return voter;
  }

  boolean hasQueried(int node) {
    return node == leader.node() || find(node) != null;
  }

  private @Nullable VoterQuery find(int node) {
    for (VoterQuery voter : voterQueries) {
      if (voter.node == node) {
        return voter;
      }
    }
    return null;
  }

  /** Returns whether no later leader had been elected when this round began. */
  boolean confirms(Leadership leadership, long term) {
    return leaderHasAnswered
        && missingVotes(leadership.getVotersList(), term, /* countPending= */ false) <= 0
        && missingVotes(leadership.getOutgoingVotersList(), term, false) <= 0;
  }

  /** Returns how many more of these voters must confirm the leader to form a majority. */
  int missingVotes(List<Voter> voters, long term, boolean countPending) {
    int missing = voters.isEmpty() ? 0 : voters.size() / 2 + 1;
    for (Voter voter : voters) {
      VoterQuery other = find(voter.getNode());
      if (voter.getNode() == leader.node()
          || (other != null
              && (other.confirms(voter, term) || (countPending && other.isPending())))) {
        missing--;
      }
    }
    return missing;
  }
}
