package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.PreVoteReply;
import dev.flotilla.raft.core.Message.PreVoteRequest;
import dev.flotilla.raft.core.Message.TimeoutNow;
import dev.flotilla.raft.core.Message.VoteReply;
import dev.flotilla.raft.core.Message.VoteRequest;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Elections (thesis 3.4, 3.6.1) with pre-vote (9.6). Replicas refuse to vote while they hear from a
 * live leader (4.2.3).
 *
 * <p>A follower whose election timeout expires first asks whether it could win. It raises its term
 * only when a quorum has lost the leader too and has no more up-to-date log. So a replica that was
 * disconnected, paused or removed (H49) returns without disturbing the group.
 *
 * <p>Refused requests cause no deadlock (H15):
 *
 * <ul>
 *   <li>A pre-candidate forgets its old leader, so it can grant the pre-votes of others.
 *   <li>A refusal carries the refuser's term, and the candidate adopts it if it is higher.
 *   <li>A leader of a lower term is always answered with the higher one. So a candidate that is
 *       alone in a higher term makes that leader step down, and both take part in the next
 *       election.
 * </ul>
 *
 * <p><b>The first election</b> of a group needs the votes of all voters, since an empty log may be
 * new or lost; see {@link ReplicaState#needsAllVotes}.
 *
 * <p><b>Lease reads.</b> A leader with a lease relies on its followers not to vote for {@code
 * electionTimeoutMin} after they heard from it. This promise survives a broken connection (which
 * does not prove the leader dead), a higher term and the follower's restart. Without lease reads
 * the promise only serves liveness, and a broken connection to the leader ends it at once.
 */
final class Election {
  private final ReplicaState replica;
  private final RoleChange roles;

  /** End of the election timeout; unused on a leader. */
  private long deadlineNanos;

  /** When a leader of the current or an earlier term was last heard. */
  private long leaderContactNanos;

  /** The connection to the current leader broke, and nothing was heard from it since. */
  private boolean leaderLost;

  /** Until then election timeouts are short, because the connection to the leader broke. */
  private long shortTimeoutUntilNanos = Progress.NEVER;

  /** Whether an overdue election timeout was extended. Allowed once per leader contact. */
  private boolean timeoutExtended;

  /** Votes in the current campaign; present exactly while PRE_CANDIDATE or CANDIDATE. */
  private @Nullable VoteTally tally;

  /** Campaigns since start, pre-votes not included. */
  private long campaigns;

  Election(ReplicaState replica, RoleChange roles) {
    this.replica = replica;
    this.roles = roles;
    long now = replica.nowNanos;
    RaftOptions options = replica.options;
    if (options.leaseReads()) {
      leaderContactNanos = now;
      resetTimer(randomTimeout());
    } else {
      leaderContactNanos = Progress.NEVER;
      // A live leader is usually heard within this short wait. If not, pre-vote protects it.
      resetTimer(randomBetween(options.heartbeatNanos(), options.electionTimeoutMinNanos()));
    }
    if (replica.quorum().isAlone(replica.self)) {
      deadlineNanos = now; // there is no leader to wait for
    }
  }

  long deadlineNanos() {
    return replica.mayCampaign() ? deadlineNanos : Long.MAX_VALUE;
  }

  long campaigns() {
    return campaigns;
  }

  long sinceLeaderContactNanos(long nowNanos) {
    return leaderContactNanos == Progress.NEVER ? Long.MAX_VALUE : nowNanos - leaderContactNanos;
  }

  void heardFromLeader() {
    leaderContactNanos = replica.nowNanos;
    leaderLost = false;
    timeoutExtended = false;
    shortTimeoutUntilNanos = Progress.NEVER;
    resetTimer(randomTimeout());
  }

  /** Leadership ended: waits a full election timeout for the next leader. */
  void leadershipLost() {
    resetTimer(randomTimeout());
  }

  void campaignEnded() {
    tally = null;
  }

  void newTerm() {
    leaderLost = false;
  }

  /** The connection to the leader broke: it is probably dead, so campaign soon. */
  void onLeaderUnreachable(boolean afterOthers) {
    if (leaderLost) {
      return;
    }
    leaderLost = true;
    shortTimeoutUntilNanos = replica.nowNanos + replica.options.electionTimeoutMaxNanos();
    // Candidates that begin within a round trip of each other split the votes.
    long spread = replica.options.leaderLostElectionNanos() + farthestVoterNanos();
    long wait = randomBetween(0, spread) + (afterOthers ? spread : 0);
    deadlineNanos = Math.min(deadlineNanos, notBeforeLeaseEnd(replica.nowNanos + wait));
  }

  void tick() {
    if (replica.nowNanos < deadlineNanos || !replica.mayCampaign()) {
      return;
    }
    long late = replica.nowNanos - deadlineNanos;
    if (replica.role == Role.FOLLOWER
        && late > replica.options.electionTimeoutMinNanos()
        && !timeoutExtended) {
      // This process was paused, not the leader (H28): handle the messages in the queue first.
      timeoutExtended = true;
      resetTimer(replica.options.heartbeatNanos());
      return;
    }
    startPreVote();
  }

  private void startPreVote() {
    roles.toPreCandidate();
    VoteTally answers = new VoteTally(replica.quorum(), replica.needsAllVotes());
    answers.record(replica.self, true);
    tally = answers;
    resetTimer(randomRetryTimeout());
    long lastIndex = replica.log.lastIndex();
    long lastTerm = replica.log.lastTerm();
    for (int voter : otherVoters()) {
      replica.out.sendWhenDurable(
          new PreVoteRequest(replica.self, voter, replica.term() + 1, lastIndex, lastTerm));
    }
    resolve(answers);
  }

  private void campaign(boolean leadershipTransfer) {
    roles.toCandidate();
    campaigns++;
    VoteTally answers = new VoteTally(replica.quorum(), replica.needsAllVotes());
    tally = answers;
    resetTimer(randomRetryTimeout());
    long lastIndex = replica.log.lastIndex();
    long lastTerm = replica.log.lastTerm();
    for (int voter : otherVoters()) {
      replica.out.sendWhenDurable(
          new VoteRequest(
              replica.self, voter, replica.term(), lastIndex, lastTerm, leadershipTransfer));
    }
    // The candidate's own vote counts once it is on disk.
  }

  private void resolve(VoteTally answers) {
    switch (answers.outcome()) {
      case PENDING -> {}
      case LOST -> roles.toFollower(replica.term(), 0);
      case WON -> {
        if (replica.role == Role.PRE_CANDIDATE) {
          campaign(false);
        } else {
          roles.toLeader();
        }
      }
    }
  }

  /** Changes neither the term nor the vote nor the deadline of this replica. */
  void onPreVoteRequest(PreVoteRequest request) {
    boolean grant =
        request.term() > replica.term()
            && replica.mayVote()
            && !hasLiveLeader()
            && replica.log.isUpToDate(request.lastLogIndex(), request.lastLogTerm());
    replica.out.sendWhenDurable(
        new PreVoteReply(
            replica.self,
            request.from(),
            grant ? request.term() : replica.term(),
            grant,
            replica.memberships.removalOf(request.from(), replica.commitment.index())));
  }

  /**
   * Ignores late answers to an earlier campaign: the role or the term has changed since (H17).
   *
   * @param incarnation of the replica that answers
   */
  void onPreVoteReply(PreVoteReply reply, long incarnation) {
    if (!replica.isMember(reply.from())) {
      return; // non-members get no pre-vote request
    }
    if (reply.removedAt() != 0) {
      onRemoval(reply);
    }
    if (!reply.granted() && reply.term() > replica.term()) {
      roles.toFollower(reply.term(), 0);
      return;
    }
    VoteTally answers = tally;
    long answersTerm = reply.granted() ? replica.term() + 1 : replica.term();
    if (replica.role != Role.PRE_CANDIDATE
        || answers == null
        || reply.term() != answersTerm
        || !replica.voteCounts(reply.from(), incarnation)) {
      return;
    }
    answers.record(reply.from(), reply.granted());
    resolve(answers);
  }

  /**
   * This replica was offline when the group removed it, and no leader sends to it any more. The
   * sender of the answer holds the committed entry, so the answer is valid from any replica and at
   * any age.
   */
  private void onRemoval(PreVoteReply reply) {
    boolean known = replica.isRemovalReported();
    replica.onRemovalReported(reply.removedAt());
    if (known || !replica.isRemovalReported()) {
      return;
    }
    if (replica.role == Role.PRE_CANDIDATE || replica.role == Role.CANDIDATE) {
      roles.toFollower(replica.term(), 0);
    }
    replica.out.emit(new Effect.RemovalLearned(reply.from(), reply.removedAt()));
  }

  /** Whether to ignore a vote request of a later term because a leader is alive. */
  boolean ignores(VoteRequest request) {
    return !request.leadershipTransfer() && hasLiveLeader();
  }

  /** Handles a request of the current term. */
  void onVoteRequest(VoteRequest request) {
    boolean free =
        replica.voteState.vote() == request.from()
            || (replica.voteState.vote() == HardState.NO_VOTE && replica.leader == 0);
    boolean grant =
        free
            && replica.mayVote()
            && replica.log.isUpToDate(request.lastLogIndex(), request.lastLogTerm());
    if (grant) {
      if (replica.role == Role.PRE_CANDIDATE) {
        roles.toFollower(replica.term(), 0);
      }
      replica.voteState.voteFor(request.from());
      resetTimer(randomRetryTimeout());
    }
    replica.out.sendWhenDurable(new VoteReply(replica.self, request.from(), replica.term(), grant));
  }

  void refuseStale(VoteRequest request) {
    replica.out.sendWhenDurable(new VoteReply(replica.self, request.from(), replica.term(), false));
  }

  /**
   * Handles an answer of the current term.
   *
   * @param incarnation of the replica that answers
   */
  void onVoteReply(VoteReply reply, long incarnation) {
    VoteTally answers = tally;
    if (replica.role != Role.CANDIDATE
        || answers == null
        || !replica.voteCounts(reply.from(), incarnation)) {
      return;
    }
    // The request was sent after our own vote was on disk, so any answer proves that it is.
    answers.record(replica.self, true);
    answers.record(reply.from(), reply.granted());
    resolve(answers);
  }

  void onHardStateDurable(HardState hardState) {
    VoteTally answers = tally;
    if (replica.role == Role.CANDIDATE
        && answers != null
        && hardState.term() == replica.term()
        && hardState.vote() == replica.self) {
      answers.record(replica.self, true);
      resolve(answers);
    }
  }

  /** The leader of the current term transfers leadership to this replica (thesis 3.10). */
  void onTimeoutNow(TimeoutNow request) {
    if (replica.role == Role.FOLLOWER
        && replica.mayCampaign()
        && replica.leader == request.from()
        && replica.log.lastIndex() >= request.lastIndex()) {
      campaign(true);
    }
  }

  /** Whether a leader is alive, this replica included. */
  boolean hasLiveLeader() {
    if (replica.isLeader()) {
      return true; // a leader without a quorum steps down by itself (check-quorum)
    }
    boolean recent =
        replica.nowNanos - leaderContactNanos < replica.options.electionTimeoutMinNanos();
    return replica.options.leaseReads() ? recent : recent && replica.leader != 0 && !leaderLost;
  }

  private TreeSet<Integer> otherVoters() {
    Membership membership = replica.memberships.effective();
    TreeSet<Integer> others = new TreeSet<>(membership.voters());
    others.addAll(membership.outgoingVoters());
    others.remove(replica.self);
    return others;
  }

  private void resetTimer(long nanos) {
    deadlineNanos = notBeforeLeaseEnd(replica.nowNanos + nanos);
  }

  /** A campaign is a vote for oneself, so the promise behind a lease delays it too. */
  private long notBeforeLeaseEnd(long deadline) {
    return replica.options.leaseReads()
        ? Math.max(deadline, leaderContactNanos + replica.options.electionTimeoutMinNanos())
        : deadline;
  }

  private long randomTimeout() {
    return randomBetween(
        replica.options.electionTimeoutMinNanos(), replica.options.electionTimeoutMaxNanos());
  }

  /** How long to wait for a campaign's outcome, this replica's own or one that it voted for. */
  private long randomRetryTimeout() {
    if (replica.nowNanos < shortTimeoutUntilNanos) {
      long spread = replica.options.leaderLostElectionNanos();
      long distance = farthestVoterNanos();
      long min = Math.max(spread / 2, replica.options.heartbeatNanos()) + 2 * distance;
      return randomBetween(min, min + spread + distance);
    }
    return randomTimeout();
  }

  private long farthestVoterNanos() {
    return otherVoters().stream()
        .filter(voter -> voter != replica.leader)
        .mapToLong(replica.distances::applyAsLong)
        .max()
        .orElse(0);
  }

  private long randomBetween(long min, long max) {
    return min + replica.random.nextLong(Math.max(1, max - min));
  }
}
