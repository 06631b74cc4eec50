package dev.flotilla.simulation.check;

import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.proto.raft.v1.VoteRequest;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.replica.ReplicaView;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Checks that the terms, votes and acknowledgements that a replica has sent survive its restarts. A
 * log's base is the position up to which it has been compacted. References such as H14 are to
 * docs/internals/hazards.md.
 */
final class DurabilityChecker {
  /** The term and the end of the log in a candidate's vote request. */
  private record Campaign(long term, long lastTerm, long lastIndex) {}

  private final String name;

  /** Counts the noteworthy situations that the simulation reaches. */
  private final CoverageMarks marks;

  /** The last vote request of each candidate. */
  private final Map<Integer, Campaign> campaigns = new HashMap<>();

  private final Map<Long, Integer> votes = new HashMap<>();
  private long incarnation;
  private long term;
  private long ackedIndex;
  private long ackedTerm;

  DurabilityChecker(String name, CoverageMarks marks) {
    this.name = name;
    this.marks = marks;
  }

  /**
   * Resets the expectations when the incarnation (the replica's random id) changes after a wiped or
   * damaged disk. Resetting is safe because the new replica's messages do not count until the group
   * readmits it (H50).
   */
  private void setIncarnation(long newIncarnation) {
    if (incarnation == newIncarnation) {
      return;
    }
    marks.hitIf(incarnation != 0, CoverageMark.REPLICA_TOOK_ANOTHER_IDENTITY);
    incarnation = newIncarnation;
    votes.clear();
    term = 0;
    ackedIndex = 0;
    ackedTerm = 0;
  }

  void onVoteRequest(int candidate, long inTerm, VoteRequest request) {
    campaigns.put(
        candidate, new Campaign(inTerm, request.getLastLogTerm(), request.getLastLogIndex()));
  }

  /**
   * Checks that the candidate's log is at least as up to date as the voter's (H14). Skips the check
   * if a slow disk delayed the vote and a leader may have changed the voter's log meanwhile.
   */
  private void checkCandidateUpToDate(int candidate, long inTerm, CoreStatus status) {
    Campaign campaign = campaigns.get(candidate);
    boolean late =
        status.term() != inTerm
            || status.lastTerm() == inTerm
            || (status.leader() != 0 && status.leader() != candidate);
    if (campaign == null || campaign.term() != inTerm || late) {
      return;
    }
    if (campaign.lastTerm() < status.lastTerm()
        || (campaign.lastTerm() == status.lastTerm()
            && campaign.lastIndex() < status.lastIndex())) {
      throw new Violation(
          "nobody votes for a log behind its own",
          "%s with a log to %d of term %d votes in term %d for n%d with %s"
              .formatted(name, status.lastIndex(), status.lastTerm(), inTerm, candidate, campaign));
    }
  }

  /**
   * Checks a message that the replica sends.
   *
   * @param log the replica's log, with the terms of the entries that it acknowledges
   */
  void checkSent(RaftMessage message, ReplicaView log) {
    setIncarnation(message.getIncarnation());
    switch (message.getBodyCase()) {
      // Pre-vote messages carry a term that no replica has entered yet.
      case PRE_VOTE_REQUEST, PRE_VOTE_REPLY -> {
        return;
      }
      case VOTE_REQUEST -> recordVote(message.getTerm(), message.getFrom());
      case VOTE_REPLY -> {
        if (message.getVoteReply().getGranted()) {
          recordVote(message.getTerm(), message.getTo());
          checkCandidateUpToDate(message.getTo(), message.getTerm(), log.status());
        }
      }
      case APPEND_ENTRIES_REPLY -> {
        if (message.getAppendEntriesReply().getSuccess() && isForCurrentLeader(message, log)) {
          recordAck(message.getAppendEntriesReply().getMatchIndex(), log);
        }
      }
      case APPEND_ENTRIES, HEARTBEAT, HEARTBEAT_REPLY, TIMEOUT_NOW, BODY_NOT_SET -> {}
    }
    term = Math.max(term, message.getTerm());
  }

  /**
   * Returns whether an acknowledgement is addressed to the current leader. Only then can it be
   * checked against the replica's log. An acknowledgement to a deposed leader may have waited for a
   * slow disk while a newer leader replaced the entries. Sending it late is no violation, because
   * the network could have delayed it just as long.
   */
  static boolean isForCurrentLeader(RaftMessage acknowledgement, ReplicaView view) {
    return acknowledgement.getTerm() == view.status().term();
  }

  private void recordVote(long inTerm, int candidate) {
    Integer known = votes.putIfAbsent(inTerm, candidate);
    if (known != null && known != candidate) {
      throw new Violation(
          "one vote per term",
          "%s voted for n%d and n%d in term %d".formatted(name, known, candidate, inTerm));
    }
  }

  private void recordAck(long index, ReplicaView view) {
    if (index <= ackedIndex) {
      return;
    }
    CoreStatus status = view.status();
    if (index > status.lastIndex()) {
      throw new Violation(
          "acknowledged means held",
          "%s acknowledged %d and its log ends at %d".formatted(name, index, status.lastIndex()));
    }
    ackedTerm = termAt(view, index);
    ackedIndex = index;
  }

  private static long termAt(ReplicaView view, long index) {
    if (index <= view.status().base().index()) {
      return index == view.status().base().index() ? view.status().base().term() : -1;
    }
    return view.log().entries(index, index).getFirst().term();
  }

  /** Records that a newer leader has replaced all entries after {@code index}. */
  void onTruncatedAfter(long index, ReplicaView view) {
    if (index < ackedIndex) {
      ackedIndex = index;
      ackedTerm = index == 0 ? 0 : termAt(view, index);
    }
  }

  /**
   * Checks a replica that has recovered from its disk.
   *
   * @param isCommitted whether the entry with this index and term is known to be committed
   */
  void check(ReplicaView view, BiPredicate<Long, Long> isCommitted) {
    CoreStatus status = view.status();
    setIncarnation(status.incarnation());
    check(new HardState(status.term(), status.vote()));
    if (ackedIndex <= status.base().index()) {
      return;
    }
    long found = status.lastIndex() < ackedIndex ? 0 : termAt(view, ackedIndex);
    if (found == ackedTerm) {
      return;
    }
    // A newer leader may have replaced the uncommitted entry just before the crash, too late for
    // onTruncatedAfter to be called. The log then ends in a later term than the entry's, which a
    // lost write cannot cause.
    boolean replaced = status.lastTerm() > ackedTerm && !isCommitted.test(ackedIndex, ackedTerm);
    if (!replaced) {
      throw new Violation(
          "acknowledged means durable",
          "%s acknowledged entry %d of term %d and came back with a log to %d, there of term %d"
              .formatted(name, ackedIndex, ackedTerm, status.lastIndex(), found));
    }
    ackedIndex = 0;
    ackedTerm = 0;
  }

  void check(HardState hardState) {
    if (hardState.term() < term) {
      throw new Violation(
          "terms are durable before they are told",
          "%s told term %d and its disk has %d".formatted(name, term, hardState.term()));
    }
    Integer vote = votes.get(hardState.term());
    if (vote != null && vote != hardState.vote()) {
      throw new Violation(
          "votes are durable before they are told",
          "%s voted for n%d in term %d and its disk has n%d"
              .formatted(name, vote, hardState.term(), hardState.vote()));
    }
  }
}
