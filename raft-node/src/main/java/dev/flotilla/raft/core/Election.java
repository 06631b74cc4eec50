package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.PreVoteReply;
import dev.flotilla.raft.core.Message.PreVoteRequest;
import dev.flotilla.raft.core.Message.TimeoutNow;
import dev.flotilla.raft.core.Message.VoteReply;
import dev.flotilla.raft.core.Message.VoteRequest;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Implements leader election (Raft thesis §3.4, §3.6.1) with pre-vote (§9.6). Replicas refuse to
 * vote while they hear from a live leader (§4.2.3).
 *
 * <p>A follower whose election timeout expires first asks whether it could win. It raises its term
 * only when a quorum has lost the leader too and has no more up-to-date log. So a replica that was
 * disconnected, paused or removed (hazard H49) returns without disturbing the group.
 *
 * <p>Refused requests cause no deadlock (hazard H15):
 *
 * <ul>
 *   <li>A pre-candidate forgets its old leader, so it can grant the pre-votes of others.
 *   <li>A refusal carries the refuser's term, and the candidate adopts it if it is higher.
 *   <li>A leader of a lower term is always answered with the higher one. So a candidate that is
 *       alone in a higher term makes that leader step down, and both take part in the next
 *       election.
 * </ul>
 *
 * <p><b>The first election</b> of a group needs the votes of all voters ({@link
 * ReplicaState#needsAllVotes}). A replica that lost its disk looks like a new one, so a majority of
 * such replicas could otherwise start the group afresh while another voter still has its log.
 * Later, a vote counts only if the membership records the voter's incarnation.
 *
 * <p><b>Lease reads.</b> A leader with a lease relies on its followers not to vote for {@code
 * electionTimeoutMin} after they heard from it. This promise survives a broken connection (which
 * does not prove the leader dead), a higher term and the follower's restart. Without lease reads
 * the promise only serves liveness, and a broken connection to the leader ends it immediately.
 */
final class Election {
  private final ReplicaState replica;
  private final RoleChange roles;

  /** The time at which the election timeout expires. Unused on a leader. */
  private long deadlineNanos;

  /** When a leader of this or an earlier term was last heard, or {@code Progress.NEVER}. */
  private long leaderContactNanos;

  /** Whether the connection to the current leader broke and no message has come from it since. */
  private boolean leaderLost;

  /** The time until which election timeouts are short, because the leader's connection broke. */
  private long shortTimeoutUntilNanos = Progress.NEVER;

  /** Whether an overdue election timeout was extended. Allowed once per leader contact. */
  private boolean timeoutExtended;

  /** The votes of the current campaign; non-null exactly in PRE_CANDIDATE and CANDIDATE. */
  private @Nullable VoteTally tally;

  /** The number of campaigns since startup, excluding pre-votes. */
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
      // A live leader's heartbeat usually arrives within this short wait. If not, pre-vote keeps
      // this replica from disrupting the leader.
      resetTimer(randomBetween(options.heartbeatNanos(), options.electionTimeoutMinNanos()));
    }
    if (replica.quorum().isSoleVoter(replica.self)) {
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

  void onLeaderContact() {
    leaderContactNanos = replica.nowNanos;
    leaderLost = false;
    timeoutExtended = false;
    shortTimeoutUntilNanos = Progress.NEVER;
    resetTimer(randomTimeout());
  }

  /** Waits a full election timeout for the next leader after this replica has stepped down. */
  void onLeadershipLost() {
    resetTimer(randomTimeout());
  }

  void endCampaign() {
    tally = null;
  }

  void onNewTerm() {
    leaderLost = false;
  }

  /**
   * Shortens the election timeout, because a leader whose connection broke is probably dead. With
   * {@code deferCampaign}, the other followers campaign first.
   */
  void onLeaderUnreachable(boolean deferCampaign) {
    if (leaderLost) {
      return;
    }
    leaderLost = true;
    shortTimeoutUntilNanos = replica.nowNanos + replica.options.electionTimeoutMaxNanos();
    // leaderLostElectionNanos is the configured maximum of the shortened timeout. It is extended,
    // because candidates that begin within a round trip of each other split the votes.
    long spread = replica.options.leaderLostElectionNanos() + maxVoterRttNanos();
    long wait = randomBetween(0, spread) + (deferCampaign ? spread : 0);
    deadlineNanos = Math.min(deadlineNanos, notBeforeLeaseEnd(replica.nowNanos + wait));
  }

  void tick() {
    if (replica.nowNanos < deadlineNanos || !replica.mayCampaign()) {
      return;
    }
    long overdueNanos = replica.nowNanos - deadlineNanos;
    if (replica.role == Role.FOLLOWER
        && overdueNanos > replica.options.electionTimeoutMinNanos()
        && !timeoutExtended) {
      // A tick this late means that this process was paused (hazard H28). The leader's heartbeats
      // may be waiting in the queue, so handle them before campaigning.
      timeoutExtended = true;
      resetTimer(replica.options.heartbeatNanos());
      return;
    }
    startPreVote();
  }

  /** Starts a pre-vote among the voters of the effective membership. */
  private void startPreVote() {
    roles.toPreCandidate();
    VoteTally votes = new VoteTally(replica.quorum(), replica.needsAllVotes());
    votes.record(replica.self, /* grant= */ true);
    tally = votes;
    resetTimer(randomRetryTimeout());
    long lastIndex = replica.log.lastIndex();
    long lastTerm = replica.log.lastTerm();
    for (int voter : otherVoters()) {
      replica.out.sendWhenDurable(
          new PreVoteRequest(replica.self, voter, replica.term() + 1, lastIndex, lastTerm));
    }
    actOnOutcome(votes);
  }

  private void campaign(boolean leadershipTransfer) {
    roles.toCandidate();
    campaigns++;
    VoteTally votes = new VoteTally(replica.quorum(), replica.needsAllVotes());
    tally = votes;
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

  private void actOnOutcome(VoteTally votes) {
    switch (votes.outcome()) {
      case PENDING -> {}
      case LOST -> roles.toFollower(replica.term(), 0);
      case WON -> {
        if (replica.role == Role.PRE_CANDIDATE) {
          campaign(/* leadershipTransfer= */ false);
        } else {
          roles.toLeader();
        }
      }
    }
  }

  /** Answers a pre-vote request without changing this replica's term, vote or election timer. */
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
            replica.memberships.removalIndexOf(request.from(), replica.commitment.index())));
  }

  /**
   * Counts a pre-vote. A late reply to an earlier campaign is ignored, because the role or the term
   * has changed since (hazard H17).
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
    VoteTally votes = tally;
    long expectedTerm = reply.granted() ? replica.term() + 1 : replica.term();
    if (replica.role != Role.PRE_CANDIDATE
        || votes == null
        || reply.term() != expectedTerm
        || !replica.voteCounts(reply.from(), incarnation)) {
      return;
    }
    votes.record(reply.from(), reply.granted());
    actOnOutcome(votes);
  }

  /**
   * Handles a report that the group removed this replica while it was offline, so that no leader
   * contacts it any more. The sender holds a committed membership without this replica, at log
   * index {@code removedAt}, so the report is valid whoever sent it and however old it is.
   */
  private void onRemoval(PreVoteReply reply) {
    boolean alreadyReported = replica.isRemovalReported();
    replica.onRemovalReported(reply.removedAt());
    if (alreadyReported || !replica.isRemovalReported()) {
      return;
    }
    if (replica.role == Role.PRE_CANDIDATE || replica.role == Role.CANDIDATE) {
      roles.toFollower(replica.term(), 0);
    }
    replica.out.emit(new Effect.RemovalLearned(reply.from(), reply.removedAt()));
  }

  /** Returns whether to ignore a vote request of a later term because a leader is alive. */
  boolean ignores(VoteRequest request) {
    return !request.leadershipTransfer() && hasLiveLeader();
  }

  /**
   * Handles a request of the current term. {@code mayVote} is false if this replica knows no
   * membership, or if its node may have voted under another incarnation and the membership does not
   * record this one.
   */
  void onVoteRequest(VoteRequest request) {
    boolean voteAvailable =
        replica.voteState.vote() == request.from()
            || (replica.voteState.vote() == HardState.NO_VOTE && replica.leader == 0);
    boolean grant =
        voteAvailable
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
    replica.out.sendWhenDurable(
        new VoteReply(replica.self, request.from(), replica.term(), /* granted= */ false));
  }

  /** Counts a vote of the current term, given its sender's incarnation. */
  void onVoteReply(VoteReply reply, long incarnation) {
    VoteTally votes = tally;
    if (replica.role != Role.CANDIDATE
        || votes == null
        || !replica.voteCounts(reply.from(), incarnation)) {
      return;
    }
    // The request was sent after our own vote was on disk, so any reply proves that it is.
    votes.record(replica.self, /* grant= */ true);
    votes.record(reply.from(), reply.granted());
    actOnOutcome(votes);
  }

  void onHardStateDurable(HardState hardState) {
    VoteTally votes = tally;
    if (replica.role == Role.CANDIDATE
        && votes != null
        && hardState.term() == replica.term()
        && hardState.vote() == replica.self) {
      votes.record(replica.self, /* grant= */ true);
      actOnOutcome(votes);
    }
  }

  /** Campaigns at once, because the leader is transferring its leadership (Raft thesis §3.10). */
  void onTimeoutNow(TimeoutNow request) {
    if (replica.role == Role.FOLLOWER
        && replica.mayCampaign()
        && replica.leader == request.from()
        && replica.log.lastIndex() >= request.lastIndex()) {
      campaign(/* leadershipTransfer= */ true);
    }
  }

  /** Returns whether this replica is the leader or has had recent contact with one. */
  boolean hasLiveLeader() {
    if (replica.isLeader()) {
      return true; // check-quorum makes a leader without a quorum step down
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

  /**
   * Postpones a deadline until the leader's lease has ended. Campaigning means voting for oneself,
   * so the promise not to vote applies to it too.
   */
  private long notBeforeLeaseEnd(long deadline) {
    return replica.options.leaseReads()
        ? Math.max(deadline, leaderContactNanos + replica.options.electionTimeoutMinNanos())
        : deadline;
  }

  private long randomTimeout() {
    return randomBetween(
        replica.options.electionTimeoutMinNanos(), replica.options.electionTimeoutMaxNanos());
  }

  /** Returns how long to wait for the outcome of a campaign after starting or voting in it. */
  private long randomRetryTimeout() {
    if (replica.nowNanos < shortTimeoutUntilNanos) {
      long spread = replica.options.leaderLostElectionNanos();
      long rttNanos = maxVoterRttNanos();
      long min = Math.max(spread / 2, replica.options.heartbeatNanos()) + 2 * rttNanos;
      return randomBetween(min, min + spread + rttNanos);
    }
    return randomTimeout();
  }

  private long maxVoterRttNanos() {
    return otherVoters().stream()
        .filter(voter -> voter != replica.leader)
        .mapToLong(replica.rttNanos::applyAsLong)
        .max()
        .orElse(0);
  }

  private long randomBetween(long min, long max) {
    return min + replica.random.nextLong(Math.max(1, max - min));
  }
}
