package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.AppendEntriesReply;
import dev.flotilla.raft.core.Message.Heartbeat;
import dev.flotilla.raft.core.Message.HeartbeatReply;
import dev.flotilla.raft.core.Message.PreVoteRequest;
import dev.flotilla.raft.core.Message.VoteReply;
import dev.flotilla.raft.core.Message.VoteRequest;
import java.util.List;
import java.util.SortedMap;
import java.util.function.IntToLongFunction;
import java.util.random.RandomGenerator;

/**
 * The Raft algorithm for one replica, as a single-threaded state machine without I/O. This class
 * compares terms (Raft thesis §3.3) and dispatches inputs. If a step throws, after a violated
 * invariant or a disk failure, every later step throws too, and the replica must stop. Only a disk
 * failure stops the whole node. Hazards are listed in docs/internals/hazards.md.
 */
public final class RaftCore {

  /**
   * The maximum term increase per message. The limit is far above any real number of elections, and
   * keeps a forged message from exhausting the term range.
   */
  static final long MAX_TERM_STEP = 1 << 20;

  /**
   * A replica as recovered from its disk. Everything is synced, including the log's tail.
   *
   * @param appliedIndex the index that the state machine's durable state covers. If the log's base
   *     is higher, the snapshot at the base must be installed before any entry is applied
   */
  public record Recovered(
      HardState hardState, LogReader log, long appliedIndex, ReplicaIdentity identity) {}

  final ReplicaState replica;
  private final Roles roles;
  private final ProgressTracker followers;
  private final HeartbeatRounds heartbeats;
  private final Quiescence quiescence;

  /** Decides when to send snapshots, and how far to compact the log. */
  private final ReplicationPlan plan;

  private final Replication replication;
  private final LeadershipTransfer transfer;
  private final ReadIndex reads;
  private final Election election;
  private final FollowerHandler follower;

  private final LogComparison logMismatches;

  private final ConfigChange configChange;
  // Makes automatic membership changes, such as recording incarnations.
  private final MembershipReconciler reconciler;
  private final StaleReplicaFilter staleReplicas;
  private final Invariants invariants;
  private final SoftState softState;

  /** The next deadline, cached between steps because a node with many groups reads it often. */
  private long deadlineNanos;

  private boolean deadlineKnown;
  private long lastStepNanos;
  private boolean stopped;

  /**
   * Creates the replica; {@code rttNanos} gives round-trip times to other data centres.
   *
   * @throws IllegalStateException if the recovered state is inconsistent: the replica may have lost
   *     a vote or an acknowledged entry, and must neither vote nor serve
   * @throws java.io.UncheckedIOException if the log cannot be read
   */
  public RaftCore(
      int self,
      RaftOptions options,
      RandomGenerator random,
      IntToLongFunction rttNanos,
      Recovered recovered,
      long nowNanos) {
    EntryLog log = new EntryLog(recovered.log(), options.maxCachedBytes());
    MembershipHistory memberships = MembershipHistory.recover(recovered.log(), log);
    if (recovered.appliedIndex() > log.lastIndex()) {
      throw new IllegalStateException(
          "the state machine covers %s but the log ends at %s: a part of the log is missing"
              .formatted(recovered.appliedIndex(), log.lastIndex()));
    }
    if (recovered.hardState().term() < log.lastTerm()) {
      throw new IllegalStateException(
          "the log ends in term %s but the last term remembered is %s"
              .formatted(log.lastTerm(), recovered.hardState().term()));
    }
    Commitment commitment = new Commitment(Math.max(log.base().index(), recovered.appliedIndex()));
    replica =
        new ReplicaState(
            self,
            recovered.identity(),
            options,
            random,
            rttNanos,
            new VoteState(recovered.hardState()),
            log,
            memberships,
            commitment,
            nowNanos);
    roles = new Roles();
    followers = new ProgressTracker(replica);
    heartbeats = new HeartbeatRounds(replica, followers);
    quiescence = new Quiescence(replica, followers, heartbeats);
    plan = new ReplicationPlan(replica, followers);
    replication = new Replication(replica, followers, heartbeats, plan);
    transfer = new LeadershipTransfer(replica, followers);
    reads = new ReadIndex(replica, heartbeats, transfer);
    election = new Election(replica, roles);
    logMismatches = new LogComparison(replica, followers);
    follower = new FollowerHandler(replica, election, roles, logMismatches);
    configChange = new ConfigChange(replica, followers, heartbeats, replication, transfer, roles);
    reconciler = new MembershipReconciler(replica, followers, transfer, configChange);
    staleReplicas = new StaleReplicaFilter(replica, followers);
    replica.role = passiveRole();
    softState = new SoftState(replica);
    invariants = new Invariants(replica, followers);
    lastStepNanos = nowNanos;
  }

  /** Handles one input at the monotonic time {@code nowNanos}, which must never decrease. */
  public void step(long nowNanos, Input input, Effects effects) {
    if (stopped) {
      throw new IllegalStateException("this replica stopped at an earlier failure");
    }
    if (nowNanos < lastStepNanos) {
      throw new IllegalArgumentException(
          "time went back from " + lastStepNanos + " to " + nowNanos);
    }
    stopped = true; // until the step completes: a replica whose step failed stays stopped
    replica.out.open(effects);
    replica.nowNanos = nowNanos;
    deadlineKnown = false;
    detectPause();
    handle(input);
    quiescence.afterInput(input);
    replica.out.persistHardState();
    replica.commitment.releaseForApply(replica.log, replica.out);
    refreshPassiveRole();
    softState.announceChanges();
    invariants.check();
    replica.out.close();
    lastStepNanos = nowNanos;
    stopped = false;
  }

  /** After a process pause, restarts check-quorum and sends a heartbeat round (hazard H28). */
  private void detectPause() {
    if (replica.isLeader()
        && !followers.all().isEmpty()
        && replica.nowNanos - lastStepNanos > replica.options.electionTimeoutMinNanos()) {
      quiescence.wake();
      heartbeats.afterPause();
      reads.startRound();
    }
  }

  private void handle(Input input) {
    switch (input) {
      case Input.Tick() -> tick();
      case Input.Receive(Message message, long incarnation) -> receive(message, incarnation);
      case Input.Propose propose -> propose(propose);
      case Input.Read read -> read(read);
      case Input.TransferLeadership(int target) -> transfer.start(target);
      case Input.ChangeMembership change -> configChange.change(change);
      case Input.HardStateDurable(HardState hardState) -> election.onHardStateDurable(hardState);
      case Input.LogDurable(long index, long term) -> onLogDurable(index, term);
      case Input.Applied(long index) -> onApplied(index);
      case Input.Compact compact -> plan.compact(compact);
      case Input.SnapshotReceived received -> snapshotReceived(received);
      case Input.SnapshotSent sent -> snapshotSent(sent);
      case Input.PeerUnreachable(int peer, boolean defer) -> peerUnreachable(peer, defer);
      case Input.PeerAlive(int peer) -> peerAlive(peer);
    }
  }

  private void tick() {
    transfer.tick();
    if (!replica.isLeader()) {
      election.tick();
      return;
    }
    if (followers.all().isEmpty() || replica.nowNanos < quiescence.nextHeartbeatNanos()) {
      return;
    }
    if (heartbeats.quorumLost()) {
      roles.toFollower(replica.term(), 0);
      return;
    }
    heartbeats.scheduleNextHeartbeat();
    if (!quiescence.tryQuiesce(configChange.isSettled() && !transfer.isInProgress())) {
      reads.startRound();
    }
    transfer.onHeartbeat();
    plan.compactNow();
    reconciler.advance();
  }

  private void propose(Input.Propose input) {
    Refusal refusal = null;
    if (!replica.isLeader()) {
      refusal = Refusal.NOT_LEADER;
    } else if (transfer.isInProgress()) {
      refusal = Refusal.TRANSFERRING;
    } else if (!replication.hasCapacityFor(input.payload())) {
      refusal = Refusal.OVERLOADED;
    }
    if (refusal != null) {
      replica.out.emit(new Effect.ProposalRefused(input.proposalId(), refusal));
      return;
    }
    Entry entry = replication.append(EntryKind.COMMAND, input.timestampMillis(), input.payload());
    replica.out.emit(new Effect.ProposalAccepted(input.proposalId(), entry.index(), entry.term()));
    replication.broadcast();
  }

  private void read(Input.Read input) {
    if (replica.isLeader()) {
      reads.read(input.readId(), input.lease());
    } else {
      replica.out.emit(new Effect.ReadRefused(input.readId(), Refusal.NOT_LEADER));
    }
  }

  private void onLogDurable(long index, long term) {
    if (replica.log.markDurable(index, term) && replica.isLeader()) {
      commit();
    }
  }

  private void onApplied(long index) {
    replica.commitment.onApplied(index);
    replica.log.evictApplied(index, followers.all());
  }

  private void commit() {
    if (replication.commitByQuorum()) {
      reads.onCommit();
      configChange.onCommit();
      if (replica.isLeader()) {
        reconciler.advance();
      }
    }
  }

  private void snapshotReceived(Input.SnapshotReceived received) {
    if (replica.isNonMember(received.from()) && replica.leader != received.from()) {
      return;
    }
    if (received.term() > replica.term()) {
      roles.toFollower(Math.min(received.term(), replica.term() + MAX_TERM_STEP), 0);
    }
    // If the capped term is still below the snapshot's term, wait for the next attempt.
    if (!replica.isLeader() && received.base().term() <= replica.term()) {
      follower.onSnapshot(received.from(), received.base());
    }
  }

  private void snapshotSent(Input.SnapshotSent sent) {
    Progress progress = followers.find(sent.peer());
    if (progress != null) {
      plan.onSnapshotSent(progress, sent.success(), sent.index(), heartbeats.current());
    }
  }

  private void peerAlive(int peer) {
    Progress progress = followers.find(peer);
    if (quiescence.isPaused() && progress != null) {
      heartbeats.recordContact(progress);
    } else if (quiescence.isPaused() && peer == replica.leader) {
      election.onLeaderContact();
    }
  }

  /** Handles a lost connection; {@code deferCampaign} lets other followers campaign first. */
  private void peerUnreachable(int peer, boolean deferCampaign) {
    Progress progress = followers.find(peer);
    if (progress != null) {
      replication.onUnreachable(progress);
    } else if (peer == replica.leader) {
      election.onLeaderUnreachable(deferCampaign);
    }
  }

  private void receive(Message message, long incarnation) {
    if (message.to() != replica.self || message.from() == replica.self) {
      return; // not for this replica: a node's address is wrong
    }
    // Requests from non-members are accepted (Raft thesis §4.1) while there is no live leader,
    // because a replica that was offline may not know the current leader. Replies count only from
    // the incarnation that the membership records; any other is a stale replica.
    boolean member = staleReplicas.admits(message.from(), incarnation);
    boolean known = knows(message.from(), incarnation);
    if (message.term() - replica.term() > MAX_TERM_STEP && !(message instanceof PreVoteRequest)) {
      raiseTermCapped(message, known);
      return;
    }
    switch (message) {
      case PreVoteRequest request -> election.onPreVoteRequest(request);
      case Message.PreVoteReply reply -> election.onPreVoteReply(reply, incarnation);
      case VoteRequest request -> {
        if (request.term() > replica.term()) {
          if (election.ignores(request)
              || (replica.isNonMember(request.from()) && election.hasLiveLeader())) {
            return;
          }
          roles.toFollower(request.term(), 0);
        }
        if (request.term() == replica.term()) {
          election.onVoteRequest(request);
        } else {
          election.refuseStale(request);
        }
      }
      case AppendEntries request -> {
        if (admitsFromLeader(request, known)) {
          follower.onAppend(request, incarnation);
        }
      }
      case Heartbeat heartbeat -> {
        if (admitsFromLeader(heartbeat, known)) {
          follower.onHeartbeat(heartbeat, incarnation);
        }
      }
      case Message.TimeoutNow request -> {
        if (request.term() == replica.term()) {
          election.onTimeoutNow(request);
        }
      }
      case VoteReply reply -> {
        if (admitsReply(reply, known)) {
          election.onVoteReply(reply, incarnation);
        }
      }
      case AppendEntriesReply reply -> {
        if (admitsReply(reply, known) && member) {
          appendReply(reply);
        }
      }
      case Message.LogDiffers differs -> {
        if (admitsReply(differs, known) && member) {
          logMismatches.onMessage(differs, heartbeats.current());
        }
      }
      case HeartbeatReply reply -> {
        if (admitsReply(reply, known) && member) {
          heartbeatReply(reply);
        }
      }
    }
  }

  /**
   * Adds {@link #MAX_TERM_STEP} to our term if a member's is implausibly high. Ignoring that term
   * would strand this replica if forged messages have raised the rest of the group to it.
   */
  private void raiseTermCapped(Message message, boolean known) {
    boolean ignored = message instanceof VoteRequest request && election.ignores(request);
    if (!ignored && (known || replica.memberships.effective().isEmpty())) {
      roles.toFollower(replica.term() + MAX_TERM_STEP, 0);
    }
  }

  /** Checks the term of a leader's message; {@code known} is whether the sender is a member. */
  private boolean admitsFromLeader(Message message, boolean known) {
    if (message.term() < replica.term()) {
      follower.replyToStaleLeader(message);
      return false;
    }
    if (!known && replica.leader != message.from() && election.hasLiveLeader()) {
      return false;
    }
    if (message.term() > replica.term()) {
      roles.toFollower(message.term(), message.from());
    }
    return true;
  }

  /**
   * Returns whether to process a reply, which must not be of an earlier term (hazard H18). A later
   * term makes this replica a follower only if the sender is a member. Otherwise a removed replica
   * that raised its term while disconnected could depose the leader (hazard H49).
   */
  private boolean admitsReply(Message reply, boolean known) {
    if (reply.term() > replica.term()) {
      if (!known) {
        return false;
      }
      roles.toFollower(reply.term(), 0);
    }
    return reply.term() == replica.term();
  }

  private void appendReply(AppendEntriesReply reply) {
    Progress progress = followers.find(reply.from());
    if (progress == null) {
      return;
    }
    replication.onAppendEntriesReply(progress, reply);
    commit();
    continueReplication(progress);
  }

  private void heartbeatReply(HeartbeatReply reply) {
    Progress progress = followers.find(reply.from());
    if (progress == null) {
      return;
    }
    heartbeats.onReply(progress, reply.round());
    replication.onRoundAcked(progress, reply.round());
    reads.serveConfirmed();
    continueReplication(progress);
  }

  private void continueReplication(Progress progress) {
    if (replica.isLeader()) {
      replication.sendTo(progress);
      transfer.onMatched(progress);
    }
  }

  private Role passiveRole() {
    return replica.mayCampaign() ? Role.FOLLOWER : Role.LEARNER;
  }

  private void refreshPassiveRole() {
    if (replica.role == Role.FOLLOWER || replica.role == Role.LEARNER) {
      replica.role = passiveRole();
    }
  }

  /** Performs the role transitions, starting and stopping the components of each role. */
  private final class Roles implements RoleChange {
    @Override
    public void toFollower(long term, int leader) {
      boolean led = replica.isLeader();
      if (term > replica.term()) {
        replica.voteState.advanceTo(term);
        election.onNewTerm();
      }
      replica.role = passiveRole();
      replica.leader = leader;
      quiescence.wake();
      election.endCampaign();
      if (led) {
        // From here on no message of the old term is sent (hazard H16).
        reads.refuseAll(Refusal.NOT_LEADER);
        transfer.onLeadershipLost();
        followers.stop();
        election.onLeadershipLost();
      }
      if (leader != 0) {
        transfer.onLeaderKnown(leader);
      }
    }

    @Override
    public void toPreCandidate() {
      election.endCampaign();
      replica.role = Role.PRE_CANDIDATE;
      replica.leader = 0; // a replica with a leader refuses others' pre-votes (hazard H15)
    }

    @Override
    public void toCandidate() {
      election.endCampaign();
      replica.voteState.advanceTo(replica.term() + 1);
      election.onNewTerm();
      replica.voteState.voteFor(replica.self);
      replica.role = Role.CANDIDATE;
      replica.leader = 0;
    }

    @Override
    public void toLeader() {
      election.endCampaign();
      replica.role = Role.LEADER;
      replica.leader = replica.self;
      followers.start();
      heartbeats.start();
      configChange.start();
      reconciler.start();
      replication.start();
      transfer.onLeaderKnown(replica.self);
    }
  }

  /**
   * Returns when the next {@link Input.Tick} is due, or {@link Long#MAX_VALUE} if never. Outside a
   * leadership transfer, a leader without followers and a replica that may not campaign need none.
   */
  public long nextDeadlineNanos() {
    if (!deadlineKnown) {
      deadlineNanos = deadlineNanos();
      deadlineKnown = true;
    }
    return deadlineNanos;
  }

  private long deadlineNanos() {
    long deadline = transfer.deadlineNanos();
    if (!replica.isLeader()) {
      return Math.min(deadline, election.deadlineNanos());
    }
    return followers.all().isEmpty()
        ? deadline
        : Math.min(deadline, quiescence.nextHeartbeatNanos());
  }

  /** Returns whether the idle group has paused heartbeats; node-level keep-alives replace them. */
  public boolean isQuiescent() {
    return quiescence.isPaused();
  }

  /**
   * Returns the entries {@code from..to}, which {@link Effect.ApplyUpTo} must have announced: at
   * least one, and otherwise as many as fit into {@code maxBytes}.
   *
   * @throws IllegalStateException if the entries are not in the log
   * @throws java.io.UncheckedIOException if the disk fails or a record is damaged
   */
  public List<Entry> entries(long from, long to, long maxBytes) {
    if (to > replica.commitment.announcedIndex()) {
      throw new IllegalStateException(
          "entries up to %s requested, but the announced index is %s"
              .formatted(to, replica.commitment.announcedIndex()));
    }
    return replica.log.slice(from, to, maxBytes);
  }

  /** Returns the members of the last committed membership and of all later ones. */
  public SortedMap<Integer, Member> contacts() {
    return replica.memberships.membersSince(replica.commitment.index());
  }

  /** Returns the chained checksum of the log up to {@code index}, or 0 if it is unknown. */
  public int checksumAt(long index) {
    return replica.log.checksumAt(index);
  }

  /** Returns the membership in effect at {@code index}, which is not below the log's base. */
  public Membership membershipAt(long index) {
    return replica.memberships.at(index);
  }

  /** Returns whether the log lists this incarnation of the node as a member. */
  public boolean knows(int node, long incarnation) {
    return replica.isKnownMember(node, incarnation);
  }

  /** Returns the largest value that a quorum of the latest membership has reached. */
  public long reachedByQuorum(IntToLongFunction valueOf) {
    return replica.quorum().quorumValue(valueOf);
  }

  public CoreStatus status(long nowNanos) {
    EntryLog log = replica.log;
    long membershipIndex = Math.max(replica.memberships.effectiveIndex(), log.base().index());
    List<CoreStatus.PeerStatus> peers =
        followers.all().stream()
            .map(each -> each.status(nowNanos, reconciler.isPromotable(each.node)))
            .toList();
    return new CoreStatus(
        replica.role,
        replica.term(),
        replica.voteState.vote(),
        replica.leader,
        replica.commitment.index(),
        replica.commitment.appliedIndex(),
        log.durableIndex(),
        log.base(),
        log.lastIndex(),
        log.lastTerm(),
        log.checksumAt(log.lastIndex()),
        replica.isLeader() ? 0 : election.sinceLeaderContactNanos(nowNanos),
        reads.leaseEndNanos(),
        replica.memberships.effective(),
        membershipIndex,
        log.termAt(membershipIndex),
        membershipIndex <= replica.commitment.index() && !replica.memberships.effective().isJoint(),
        replica.membershipStatus(),
        replica.identity.incarnation(),
        staleReplicas.ignoredCount(),
        peers,
        election.campaigns(),
        transfer.isInProgress());
  }
}
