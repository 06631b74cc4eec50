package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The roll calls that confirm one group's leader, for the reads that arrived before they left. */
final class Round {
  private enum Answer {
    AWAITED,
    GIVEN,
    REFUSED
  }

  /** A voter that was asked for its term. */
  static final class Asked {
    final int node;
    private Answer answer = Answer.AWAITED;
    private long term;
    private long incarnation;

    private Asked(int node) {
      this.node = node;
    }

    void answered(Reply reply) {
      answer = reply.getOutcome() == Outcome.OUTCOME_APPLIED ? Answer.GIVEN : Answer.REFUSED;
      term = reply.getTerm();
      incarnation = reply.getIncarnation();
    }

    boolean isAwaited() {
      return answer == Answer.AWAITED;
    }

    /**
     * Another replica of the node has not made the promises of the one that the leader names. One
     * that is not registered yet may have lost them too.
     */
    private boolean confirms(Voter voter, long leaderTerm) {
      return answer == Answer.GIVEN
          && term <= leaderTerm
          && incarnation != 0
          && incarnation == voter.getIncarnation();
    }
  }

  final GroupView.Leader leader;
  final long sentNanos;
  final GroupCache.Cursor cursor;
  final List<ByteString> wanted;
  final List<Asked> asked = new ArrayList<>(2);

  /**
   * Once the leader has answered, those that have their records. Empty once they have been left to
   * ordinary reads.
   */
  List<Lookup> lookups;

  /** The wanted keys that the leader has left out. */
  Set<ByteString> leftOut = Set.of();

  /** The longest round trip to a node that it has asked; 0 within a data centre. */
  long distanceNanos;

  boolean leaderHasAnswered;

  // As the leader has answered. Later rounds may change the cache before this one is confirmed.
  @Nullable Leadership leadership;
  long term;
  long journalStamp;

  /** Whether it has asked all voters, because one was slow. */
  boolean hedged;

  /** Whether the reads of other groups wait for its end. */
  boolean holdsOthers;

  /** Whether it has taken so long that reads no longer wait for this group. */
  boolean silent;

  Round(
      GroupView.Leader leader,
      long sentNanos,
      GroupCache.Cursor cursor,
      List<Lookup> lookups,
      List<ByteString> wanted) {
    this.leader = leader;
    this.sentNanos = sentNanos;
    this.cursor = cursor;
    this.lookups = lookups;
    this.wanted = wanted;
  }

  Asked ask(int node) {
    Asked voter = new Asked(node);
    asked.add(voter);
    return voter;
  }

  boolean hasAsked(int node) {
    return node == leader.node() || find(node) != null;
  }

  private @Nullable Asked find(int node) {
    for (Asked voter : asked) {
      if (voter.node == node) {
        return voter;
      }
    }
    return null;
  }

  /** Whether no later leader had been elected when this round began. */
  boolean confirms(Leadership leadership, long term) {
    return leaderHasAnswered
        && lacking(leadership.getVotersList(), term, false) <= 0
        && lacking(leadership.getOutgoingVotersList(), term, false) <= 0;
  }

  /**
   * How many more of these voters make a majority.
   *
   * @param hopeful whether those count that have yet to answer
   */
  int lacking(List<Voter> voters, long term, boolean hopeful) {
    int lacking = voters.isEmpty() ? 0 : voters.size() / 2 + 1;
    for (Voter voter : voters) {
      Asked other = find(voter.getNode());
      if (voter.getNode() == leader.node()
          || (other != null && (other.confirms(voter, term) || (hopeful && other.isAwaited())))) {
        lacking--;
      }
    }
    return lacking;
  }
}
