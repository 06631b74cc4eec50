package dev.flotilla.raft.replica;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.LeaderHint;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.apply.Applier;
import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Effects;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.MembershipStatus;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.core.RaftCore;
import dev.flotilla.raft.core.ReplicaIdentity;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.ReplyOutbox;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica of one group: feeds inputs to its {@link RaftCore} and carries out the effects.
 * Confined to the node's event loop.
 *
 * <p>An exception from the core stops only this replica (hazard H30 in docs/internals/hazards.md);
 * earlier effects stay valid, as after a crash. An exception from the log stops the node.
 */
public final class Replica implements Effects {
  private static final Logger log = LoggerFactory.getLogger(Replica.class);

  static final int NO_POSITION = -1;

  public final int group;
  public final String name;
  public final GroupMetrics metrics;
  public final ReplicaDirectory directory;
  public final ReplicaTransfers transfers;
  public final ReplicaMembers members;
  public final ReplicaCuts cuts;
  public final ReplicaCompaction compaction;
  public final RollCallResponder rollCalls;
  public final ScheduledCommands scheduled;
  private final ClientRequests requests;
  private final ReplicaSender sender;
  private final LeaderClock leaderClock;
  private final ReplicaContext context;
  private final RaftCore core;
  private final GroupLog groupLog;
  private final StateMachineHandle stateMachine;
  private final ReplicaSnapshots snapshots;
  private final ApplyQueue applyQueue;
  private final ReplicaEvents events;

  /** The open replica's index in {@link ActiveReplicas}, which picks those that a pass visits. */
  int position = NO_POSITION;

  private Role role = Role.FOLLOWER;
  private long term;
  private int leader;
  private int lastLeader;

  /** The last index written in this pass and not yet reported as durable, or 0 if none. */
  private long writtenIndex;

  private long writtenTerm;

  /** Term and vote written in this pass and not yet reported as durable. */
  private @Nullable HardState writtenHardState;

  /** The earliest time at which the node's rate limit on elections allows this replica's next. */
  private long nextElectionNanos = Long.MIN_VALUE;

  /** The last membership change passed to the core, and why it was refused. */
  private long changeProposalId;

  private @Nullable Refusal changeRefusal;

  private boolean draining;
  private @Nullable String failure;

  public Replica(ReplicaContext context, RecoveredReplica recovered) {
    this.context = context;
    this.group = recovered.spec().group();
    this.name = recovered.spec().name();
    this.events = new ReplicaEvents(context.events, context.options.name(), group, name);
    this.directory = recovered.directory();
    ReplicaIdentity identity = directory.identity();
    this.groupLog = recovered.log();
    this.stateMachine = recovered.stateMachine();
    long applied = stateMachine.reportedPosition.index();
    this.core =
        new RaftCore(
            context.options.node(),
            context.options.raft(),
            context.env.random().stream("raft/g" + group),
            context.env.transport()::wanRttNanos,
            new RaftCore.Recovered(groupLog.hardState(), groupLog, applied, identity),
            context.nowNanos);
    this.members = new ReplicaMembers(context.addresses, core);
    this.metrics = stateMachine.metrics;
    this.leaderClock =
        new LeaderClock(
            context.clock,
            stateMachine.machine.clockMillis(),
            // Keys expire by the group's time, which follows the wall clocks of a quorum.
            () -> core.reachedByQuorum(context.wallClocks::millis));
    this.sender = new ReplicaSender(context, group, identity.incarnation(), leaderClock, metrics);
    this.rollCalls =
        new RollCallResponder(context, core, identity.incarnation(), leaderClock, stateMachine);
    this.requests =
        new ClientRequests(
            context, stateMachine, leaderClock, () -> status().membership().voters());
    this.scheduled = new ScheduledCommands(context, this, stateMachine, requests, leaderClock);
    this.applyQueue = new ApplyQueue(context, this, core, stateMachine, requests, leaderClock);
    this.transfers = new ReplicaTransfers(context, this);
    this.cuts = new ReplicaCuts(context, this, requests, applyQueue, leaderClock);
    this.compaction = new ReplicaCompaction(context, this, groupLog, applyQueue);
    this.snapshots = new ReplicaSnapshots(context, group, metrics);
    CoreStatus status = core.status(context.nowNanos);
    this.role = status.role();
    this.term = status.term();
    publishLeadership();
  }

  public boolean isLeader() {
    return role == Role.LEADER && failure == null;
  }

  /** Returns the leader's node id, or 0 if it is unknown. */
  public int leader() {
    return leader;
  }

  long term() {
    return term;
  }

  /** Returns the reason why this replica failed, or null if it has not. */
  public @Nullable String failure() {
    return failure;
  }

  public CoreStatus status() {
    return core.status(context.nowNanos);
  }

  public Optional<String> outOfServiceReason() {
    return stateMachine.machine.outOfService();
  }

  public StateMachine.Size stateSize() {
    return stateMachine.machine.size();
  }

  public long recentStallMillis() {
    return stateMachine.machine.recentStallMillis();
  }

  public StateMachine.Unfinished unfinishedTransactions() {
    return stateMachine.machine.unfinished();
  }

  public ReplicaView view() {
    return new ReplicaView(status(), failure, this::entries);
  }

  private List<Entry> entries(long from, long to) {
    List<Entry> entries = new ArrayList<>();
    while (from + entries.size() <= to) {
      entries.addAll(groupLog.read(from + entries.size(), to, Applier.PAGE_BYTES));
    }
    return entries;
  }

  /** Returns as many of the committed entries in {@code from..to} as fit, possibly none. */
  public List<Entry> readCommitted(long from, long to, long maxBytes) {
    long last = Math.min(to, applyQueue.durableCommitIndex());
    try {
      return from > last ? List.of() : groupLog.read(from, last, maxBytes);
    } catch (UncheckedIOException e) {
      throw new StorageFailure("reading the log of " + name, e);
    }
  }

  public boolean isQuiescent() {
    return failure == null && core.isQuiescent();
  }

  public boolean hasMember(int node) {
    return failure == null && status().membership().contains(node);
  }

  // ---------------------------------------------------------------- inputs

  public void step(Input input) {
    context.activeReplicas.add(this);
    if (failure != null) {
      return;
    }
    try {
      core.step(context.nowNanos, input, this);
    } catch (StorageFailure e) {
      throw e;
    } catch (UncheckedIOException e) {
      throw new StorageFailure("reading the log of " + name, e);
    } catch (RuntimeException | Error e) {
      fail("the core failed on " + input.getClass().getSimpleName(), e);
    }
  }

  /** Fires the core's due timer, expires requests, and transfers leadership off a full disk. */
  public void tick() {
    if (failure == null && context.nowNanos >= core.nextDeadlineNanos() && mayTick()) {
      step(new Input.Tick());
    }
    requests.expire();
    if (requests.releaseDue()) {
      submitBatched();
    }
    cuts.tick();
    transfers.startIfDiskFull();
  }

  /** Returns whether the election rate limit allows the core's due timeout to fire now. */
  private boolean mayTick() {
    if (role == Role.LEADER || !context.activeReplicas.hasManyReplicas()) {
      return true;
    }
    if (nextElectionNanos < core.nextDeadlineNanos()) {
      nextElectionNanos = context.electionLimiter.reserve(context.nowNanos);
    }
    return context.nowNanos >= nextElectionNanos;
  }

  /** Handles a peer's message; {@code groupMillis} is the group's replicated time there, or 0. */
  public void receive(Message message, long incarnation, long groupMillis) {
    if (message instanceof Message.HeartbeatReply && !message.isPulse()) {
      metrics.heartbeatsAcked.incrementAndGet();
    }
    if (context.disk.ignores(message, context.nowNanos)) {
      return;
    }
    if (message instanceof Message.AppendEntries append
        && requests.backpressure.ignores(
            append, groupLog.bytesAfter(applyQueue.applied().index()))) {
      return;
    }
    boolean led = isLeader();
    step(new Input.Receive(message, incarnation));
    // Adopt the sender's time before replying. The leader reports a key as expired only once a
    // quorum has that time, so the key stays expired under the next leader. Ignore unknown nodes: a
    // forged time could expire every key with a TTL.
    if (leader == message.from() || core.knows(message.from(), incarnation)) {
      leaderClock.advanceTo(groupMillis);
    }
    if (!led && isLeader()) {
      requests.onElected(); // again, now that the clock has the deciding vote's time
    }
  }

  public void addRequest(ClientCall call) {
    context.activeReplicas.add(this);
    if (failure != null) {
      requests.refuse(
          call, ErrorCode.ERROR_CODE_REPLICA_FAILED, "this replica stopped: " + failure);
    } else if (draining) {
      requests.refuse(call, ErrorCode.ERROR_CODE_SHUTTING_DOWN, "this node is shutting down");
    } else {
      requests.add(call);
    }
  }

  public boolean hasBatchedRequests() {
    return requests.hasBatched();
  }

  public void submitBatched() {
    requests.submit(this::step);
    if (failure != null) {
      failPending(ErrorCode.ERROR_CODE_REPLICA_FAILED, "this replica stopped");
    }
  }

  public void handle(ApplyEvent.OfReplica event) {
    context.activeReplicas.add(this);
    switch (event) {
      case ApplyEvent.Applied applied -> onApplied(applied);
      case ApplyEvent.Flushed flushed ->
          step(compaction.onFlushed(flushed.position().index(), snapshots.lastBytes()));
      case ApplyEvent.FlushFailed failed -> compaction.onFlushFailed(failed.reason());
      case ApplyEvent.DiskSpaceChanged changed -> {
        metrics.waitsForSpace.set(!changed.hasSpace());
        requests.diskSpaceChanged(changed.hasSpace());
      }
      case ApplyEvent.Installed installed -> {
        long index = installed.base().index();
        metrics.snapshotsInstalled.incrementAndGet();
        context.snapshots.onInstalled(group, index);
        events.snapshotInstalled(index, term, leader);
      }
      case ApplyEvent.CheckpointNeeded wanted ->
          snapshots.startCheckpoint(wanted.peer(), wanted.staging());
      case ApplyEvent.CheckpointTaken taken ->
          snapshots.checkpointTaken(
              taken.staging(),
              taken.checkpoint().finish(),
              applyQueue.baseAt(taken.checkpoint().position()));
      case ApplyEvent.SnapshotPublished published ->
          snapshots.onPublished(published.snapshot(), term);
      case ApplyEvent.SnapshotFailed failed -> snapshotFailed(failed.reason());
      case ApplyEvent.SnapshotReceived received -> {
        // Remember the snapshot's files, in case the core decides to install it.
        applyQueue.setOffered(received.directory());
        step(new Input.SnapshotReceived(received.from(), received.term(), received.base()));
      }
      case ApplyEvent.SnapshotSent sent -> {
        (sent.success() ? metrics.snapshotsSent : metrics.snapshotsFailed).incrementAndGet();
        step(new Input.SnapshotSent(sent.peer(), sent.success(), sent.index()));
      }
      case ApplyEvent.MachineFailed failed -> fail(failed.reason(), failed.cause());
    }
  }

  private void onApplied(ApplyEvent.Applied event) {
    long index = event.position().index();
    long entries = applyQueue.applied(event);
    if (entries > 0) {
      compaction.onApplied(entries, event.bytes());
      step(new Input.Applied(index));
    }
    members.onApplied(index);
    scheduled.schedule.update(event.wake(), index, context.nowNanos);
  }

  private void snapshotFailed(String reason) {
    log.warn("{} {}: no snapshot: {}", context.options.name(), name, reason);
    for (int peer : snapshots.onFailed()) {
      step(new Input.SnapshotSent(peer, false, 0));
    }
  }

  /** Starts a membership change in the core. Returns null when it started, else the reason. */
  @Nullable Refusal changeMembership(Membership target) {
    changeProposalId = requests.nextId();
    changeRefusal = null;
    step(new Input.ChangeMembership(changeProposalId, leaderClock.millis(), target));
    return failure == null ? changeRefusal : Refusal.NOT_LEADER;
  }

  /** Returns whether this replica is a member of its group, according to its own log. */
  public boolean isMember() {
    return failure == null && status().membershipStatus() == MembershipStatus.MEMBER;
  }

  /** Returns whether this replica may now propose the state machine's scheduled command. */
  boolean mayProposeScheduled() {
    // During a cut the log must not grow. An earlier leader may already have proposed the command,
    // so wait until its entries are applied, as they are once an entry of this term is.
    return isLeader() && !draining && !requests.isDelaying() && applyQueue.applied().term() == term;
  }

  // ---------------------------------------------------------------- effects

  @Override
  public void emit(Effect effect) {
    // The network threads answer roll calls, so they need the current term and commit index.
    rollCalls.publish();
    switch (effect) {
      case Effect.Append append -> {
        groupLog.append(append.entries());
        Entry last = append.entries().getLast();
        writtenIndex = last.index();
        writtenTerm = last.term();
        applyQueue.onAppended(append.entries());
      }
      case Effect.PersistHardState hard -> {
        groupLog.setHardState(hard.hardState());
        writtenHardState = hard.hardState();
      }
      case Effect.Send send -> sender.send(send);
      case Effect.ApplyUpTo apply -> applyQueue.onCommitted(apply.index());
      case Effect.ProposalAccepted accepted -> {
        if (scheduled.hasProposed(accepted.proposalId())) {
          scheduled.onAccepted(accepted.index());
        } else if (accepted.proposalId() != changeProposalId) {
          requests.onAccepted(accepted.proposalId(), accepted.index(), accepted.term());
        }
      }
      case Effect.ProposalRefused refused -> {
        if (scheduled.hasProposed(refused.proposalId())) {
          scheduled.schedule.onRefused(context.nowNanos);
        } else if (refused.proposalId() == changeProposalId) {
          changeRefusal = refused.reason();
        } else {
          requests.onRefused(refused.proposalId(), refused.reason());
        }
      }
      case Effect.ReadReady ready -> {
        cuts.onReadReady(ready.readId());
        applyQueue.addRead(requests.takeRead(ready), ready);
      }
      case Effect.ReadRefused refused -> requests.onReadRefused(refused.readId(), refused.reason());
      case Effect.SnapshotNeeded needed ->
          snapshots.request(needed.peer(), term, groupLog.base().index());
      case Effect.InstallSnapshot install -> install(install.base());
      case Effect.Compacted compacted -> {
        groupLog.compactTo(compacted.base());
        context.snapshots.onCompacted(group, compacted.base().index());
        metrics.compactions.incrementAndGet();
      }
      case Effect.RoleChanged changed -> roleChanged(changed);
      case Effect.TransferEnded ended -> transfers.onEnded(ended);
      case Effect.UnknownPeerSeen seen -> events.unknownPeer(seen, term);
      case Effect.RemovalLearned learned -> events.removed(learned, term);
      case Effect.LogDiffers differs -> events.logDiffers(differs, term);
      case Effect.LogDiffersFromQuorum diverged ->
          throw directory.markLogDiverged(diverged.index());
      case Effect.MembershipChanged changed -> {
        members.onChanged(changed.index());
        publishLeadership();
        events.membersChanged(changed, term, leader);
      }
    }
  }

  private void install(SnapshotMeta base) {
    groupLog.resetTo(base);
    writtenIndex = 0;
    applyQueue.install(base);
  }

  private void roleChanged(Effect.RoleChanged changed) {
    boolean led = role == Role.LEADER;
    boolean stillLeads = led && changed.role() == Role.LEADER && changed.term() == term;
    role = changed.role();
    term = changed.term();
    leader = changed.leader();
    if (leader != 0 && leader != lastLeader) {
      lastLeader = leader;
      metrics.leaderChanges.incrementAndGet();
    }
    publishLeadership();
    if (!stillLeads) {
      if (role == Role.LEADER) {
        leaderClock.onElected();
        requests.onElected();
      }
      scheduled.schedule.forgetProposal();
      if (led) {
        requests.onLeadershipLost(applyQueue.durableCommitIndex());
        snapshots.onLeadershipLost();
        transfers.onLeadershipLost();
      }
      events.roleChanged(changed, context.nowNanos);
    }
  }

  private void publishLeadership() {
    String address = members.addressOf(leader);
    // A node that no longer leads must not name itself as the leader.
    boolean unknown = leader == 0 || (leader == context.options.node() && role != Role.LEADER);
    LeaderHint hint =
        unknown ? ReplyOutbox.hint(0, "", term) : ReplyOutbox.hint(leader, address, term);
    requests.setLeadership(role == Role.LEADER, term, hint);
    context.snapshots.exchange().acceptOnlyFrom(group, leader);
  }

  // ---------------------------------------------------------------- the rest of a pass

  /** Writes term and vote to the replica's directory, before the log's copy (hazard H13). */
  public void persistHardState() {
    if (writtenHardState != null) {
      try {
        long startedNanos = context.clock.nanoTime();
        directory.saveHardState(writtenHardState);
        context.electionLimiter.recordWrite(context.clock.nanoTime() - startedNanos);
      } catch (IOException e) {
        throw new StorageFailure("writing term and vote of " + name, e);
      }
    }
  }

  /** Notifies the core that all writes so far are durable, and installs a waiting snapshot. */
  public void onDurable() {
    if (failure == null) {
      applyQueue.onDurable();
    }
    HardState hardState = writtenHardState;
    if (hardState != null) {
      writtenHardState = null;
      step(new Input.HardStateDurable(hardState));
    }
    if (writtenIndex != 0) {
      long index = writtenIndex;
      writtenIndex = 0;
      step(new Input.LogDurable(index, writtenTerm));
    }
  }

  /** Hands the apply thread as many committed entries as it may queue, then the confirmed reads. */
  public void submitCommitted() {
    if (failure != null) {
      return;
    }
    while (applyQueue.isDue()) {
      List<Entry> entries;
      try {
        entries = applyQueue.next();
      } catch (UncheckedIOException e) {
        throw new StorageFailure("reading committed entries of " + name, e);
      } catch (RuntimeException | Error e) {
        fail("the core failed to give committed entries", e);
        return;
      }
      applyQueue.submit(entries);
    }
    applyQueue.submitReads(term);
    applyQueue.countLogMemory();
    applyQueue.reportProgress();
    cuts.advance();
    stateMachine.notifyLoopOnProgress = draining || applyQueue.isBehind();
  }

  /** Returns when this replica needs the next pass, on the monotonic clock. */
  public long nextDeadlineNanos() {
    if (failure != null) {
      return Long.MAX_VALUE;
    }
    long timeout =
        Math.max(
            core.nextDeadlineNanos(), role == Role.LEADER ? Long.MIN_VALUE : nextElectionNanos);
    long deadline = Math.min(timeout, requests.nextDeadlineNanos());
    deadline = Math.min(deadline, cuts.nextDeadlineNanos());
    return Math.min(deadline, scheduled.nextDeadlineNanos());
  }

  /** Refuses new requests; those in flight are finished. */
  public void drain() {
    cuts.release();
    draining = true;
    stateMachine.notifyLoopOnProgress = true;
  }

  /** Returns whether no request or entry is in flight. */
  public boolean isDrained() {
    return failure != null || (requests.isIdle() && applyQueue.isDone());
  }

  public void close(ErrorCode error, String message) {
    failPending(error, message);
    transfers.onEnded(new Effect.TransferEnded(0, message));
  }

  private void fail(String reason, Throwable cause) {
    if (failure == null) {
      failure = reason + ": " + cause;
      events.failed(reason, cause, term);
      failPending(ErrorCode.ERROR_CODE_REPLICA_FAILED, "this replica stopped");
      transfers.onEnded(new Effect.TransferEnded(0, "the replica stopped"));
    }
  }

  /** Fails every pending request, so that none is left without a reply (hazard H31). */
  private void failPending(ErrorCode error, String message) {
    rollCalls.stop();
    if (role == Role.LEADER) {
      // Followers of an idle group expect no heartbeats, and would not notice this leader stop.
      sender.cancelHeartbeatPause();
    }
    requests.close(error, message);
    applyQueue.close(error, message);
    cuts.close();
  }
}
