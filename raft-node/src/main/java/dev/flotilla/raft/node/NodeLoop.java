package dev.flotilla.raft.node;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.replica.ActiveReplicas;
import dev.flotilla.raft.replica.LeadershipTransfers;
import dev.flotilla.raft.replica.MembershipChanges;
import dev.flotilla.raft.replica.Replica;
import dev.flotilla.raft.replica.ReplicaContext;
import dev.flotilla.raft.replica.ReplicaView;
import dev.flotilla.raft.replica.StorageFailure;
import dev.flotilla.raft.request.ClientCall;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop that drives the Raft replicas of all groups on a node. Its behavior depends only
 * on the order of events and on the clock.
 *
 * <p>Each pass (loop iteration) takes events from the queue; steps each affected Raft core; sends
 * the messages that need not wait for the disk; writes the entries and hard states of all groups
 * with one fsync; notifies the cores and sends the remaining messages; and submits committed
 * entries to the applier, which runs the state machines. The fsync blocks this thread on purpose:
 * while the disk hangs, no heartbeat is sent, so the node loses its leaderships (hazard H25 in
 * docs/internals/hazards.md).
 */
public final class NodeLoop {
  private static final Logger log = LoggerFactory.getLogger(NodeLoop.class);

  /** The most fsyncs in one pass. A durable write can cause another, as in a joint membership. */
  private static final int MAX_SYNCS_PER_PASS = 4;

  private static final long WAL_CHECK_INTERVAL_NANOS = 1_000_000_000L;

  /**
   * The period in which a node must write less than the segment size divided by {@link
   * #QUIET_DIVISOR} to count as quiet. A quiet node compacts its log more aggressively.
   */
  private static final long QUIET_NANOS = 30_000_000_000L;

  private static final int QUIET_DIVISOR = 16;
  private static final long SEAL_AFTER_NANOS = 20_000_000L;

  /** Any thread may release memory, and does not wake the loop. */
  private static final long MEMORY_RETRY_NANOS = 1_000_000L;

  /** Exit code after a storage failure. */
  public static final int STORAGE_FAILURE = 70;

  /** Exit code after an internal error. */
  public static final int INTERNAL_ERROR = 1;

  private final ReplicaContext context;
  private final EventQueue queue;
  private final WriteAheadLog wal;
  private final SortedMap<Integer, Replica> replicas;

  /** The replicas that this pass visits, because they have had input or a timer is due. */
  private final ActiveReplicas activeReplicas;

  private final ReplicaSet replicaSet;
  private final StatusReport statusReport;
  private final FatalHandler fatal;
  private final LeadershipTransfers transfers = new LeadershipTransfers();
  private final MembershipChanges membershipChanges;
  private final List<LoopEvent.LeaderRequested> leaderRequests = new ArrayList<>();

  /** The nodes to stay connected to: the current and prospective members of all groups. */
  private final PeerSet peerSet;

  private final EventQueue.PassInput input = new EventQueue.PassInput();
  private final List<Replica> replicasWithRequests = new ArrayList<>();

  /** The graceful shutdown in progress, which ends by flushing the state machines, or null. */
  private @Nullable ShutdownDrain drain;

  private long nextWalCheckNanos;
  private long quietCheckNanos;
  private long writtenAtQuietCheck;
  private boolean quiet;

  /** The time at which {@link #sealIfIdle} seals the log, unless there is another write first. */
  private long sealNanos;

  private long keepAliveNanos;
  private boolean stopped;

  /** Creates the loop; {@code nodeIncarnation} is the random id of the node's data directory. */
  NodeLoop(
      ReplicaContext context,
      EventQueue queue,
      WriteAheadLog wal,
      ReplicaSet replicaSet,
      long nodeIncarnation,
      FatalHandler fatal) {
    this.context = context;
    this.queue = queue;
    this.replicaSet = replicaSet;
    this.replicas = replicaSet.open;
    this.activeReplicas = context.activeReplicas;
    this.membershipChanges = replicaSet.membershipChanges;
    this.peerSet = replicaSet.peers;
    this.wal = wal;
    this.statusReport = new StatusReport(context, wal, nodeIncarnation);
    this.fatal = fatal;
    this.nextWalCheckNanos = context.nowNanos;
    quietCheckNanos = nextWalCheckNanos + QUIET_NANOS;
    this.sealNanos = context.nowNanos;
    this.keepAliveNanos = context.nowNanos;
  }

  /** Returns a view of a replica, or null if it is not hosted. Only the event loop may use it. */
  public @Nullable ReplicaView view(int group) {
    Replica replica = replicas.get(group);
    return replica == null ? null : replica.view();
  }

  /** Returns whether the log is synced and {@linkplain #sealIfIdle sealed}. */
  public boolean isLogSealed() {
    return !wal.isDirty() && !wal.isUnsealed();
  }

  public void setWakeUp(Runnable action) {
    queue.setWakeUp(action);
  }

  /** Runs one pass. Returns the nanoseconds until the next is due, or {@link Long#MAX_VALUE}. */
  public long pass() {
    if (stopped) {
      return Long.MAX_VALUE;
    }
    long startedNanos = context.clock.nanoTime();
    context.nowNanos = startedNanos;
    queue.drainInto(input);
    try {
      checkDisk();
      input.applyEvents.forEach(this::handle);
      handleEvents();
      replicaSet.retryReopening();
      input.peers.forEach(this::receive);
      activeReplicas.addDue(context.nowNanos);
      activeReplicas.forEach(Replica::tick);
      dispatchCalls();
      // A state machine can schedule a command for its leader to propose at a given time.
      activeReplicas.forEach(replica -> replica.scheduled.proposeIfDue());
      membershipChanges.advance();
      sendKeepAlives();
      syncAndSend();
      sealIfIdle();
      peerSet.refresh(
          replicas.values(), activeReplicas, membershipChanges.awaitedNodes(), context.nowNanos);
      context.resumeApplying();
      activeReplicas.forEach(replica -> {
        replica.submitCommitted();
        replica.compaction.startIfDue();
      });
      enforceWalLimit();
    } catch (StorageFailure | UncheckedIOException e) {
      stop(STORAGE_FAILURE, "this node's disk failed", e);
      return Long.MAX_VALUE;
    } catch (RuntimeException | Error e) {
      stop(INTERNAL_ERROR, "this node failed", e);
      return Long.MAX_VALUE;
    } finally {
      input.clear();
      replicasWithRequests.clear();
    }
    transfers.completeFinished(context.nowNanos);
    leaderRequests.removeIf(this::tryCompleteLeaderRequest);
    if (drain != null) {
      drain.advance();
    }
    context.replies.flush();
    context.metrics.busyNanos.addAndGet(context.clock.nanoTime() - startedNanos);
    return nanosToNextPass();
  }

  /**
   * Handles the control events, such as admin requests and peer disconnects. Each is removed only
   * once it is handled, so that {@link #abandon} can refuse the rest after a failure.
   */
  private void handleEvents() {
    while (!input.events.isEmpty()) {
      // These events are rare and may affect any replica, so this pass visits all replicas.
      activeReplicas.addAll();
      handle(input.events.getFirst());
      input.events.removeFirst();
    }
  }

  private void handle(ApplyEvent event) {
    switch (event) {
      case ApplyEvent.OfReplica replicaEvent -> {
        // Ignore late results for a replica that has been closed.
        if (replicas.containsKey(replicaEvent.group())) {
          replica(replicaEvent.group()).handle(replicaEvent);
        }
      }
      case ApplyEvent.ReopenNeeded needed -> replicaSet.reopen(needed.group());
      case ApplyEvent.StorageFailed failed -> {
        if (replicas.containsKey(failed.damagedGroup())) {
          replica(failed.damagedGroup()).directory.markStateDamaged();
        }
        throw new StorageFailure(failed.operation(), failed.cause());
      }
      case ApplyEvent.Drained drained -> {
        if (drain != null) {
          drain.onFlushed();
        }
      }
    }
  }

  private void handle(LoopEvent event) {
    switch (event) {
      case LoopEvent.PeerDisconnected disconnected -> peerDisconnected(disconnected.node());
      case LoopEvent.StatusRequested requested -> status(requested);
      case LoopEvent.LeaderRequested requested -> leaderRequests.add(requested);
      case LoopEvent.LeaderTransferRequested requested ->
          transfers.start(requested.request(), requested.future(), replicas, context.nowNanos);
      case LoopEvent.MemberChangeRequested requested ->
          membershipChanges.start(requested.request(), requested.listener(), replicas);
      case LoopEvent.OpenRequested requested -> replicaSet.open(requested.spec(), requested.done());
      case LoopEvent.DeleteRequested requested ->
          replicaSet.delete(requested.group(), requested.incarnation(), requested.done());
      case LoopEvent.SeedBootstrapRequested requested ->
          replicaSet.bootstrapFromSeed(requested.spec(), requested.done());
      case LoopEvent.BootstrapRequested requested -> replicaSet.bootstrap(requested.done());
      case LoopEvent.CopyRequested requested ->
          ReplicaCopier.start(context, queue, wal, replicaSet, requested);
      case LoopEvent.BackupRequested requested -> requested.run().run();
      case LoopEvent.StepDone step -> step.next().run();
      case LoopEvent.AddressesChanged changed -> {
        context.addresses.setRegistered(changed.registered());
        peerSet.invalidate();
      }
      case LoopEvent.DrainRequested requested -> startDrain(requested);
    }
  }

  private Replica replica(int group) {
    Replica replica = replicas.get(group);
    if (replica == null) {
      throw new IllegalStateException("an event of group " + group + ", which is not hosted here");
    }
    return replica;
  }

  private void receive(EventQueue.PeerBatch batch) {
    context.recordReport(batch.from(), batch.report());
    if (batch.report().keepAlive()) {
      Input alive = new Input.PeerAlive(batch.from());
      for (Replica replica : replicas.values()) {
        if (replica.isQuiescent()) {
          replica.step(alive);
        }
      }
    }
    for (EventQueue.GroupMessage groupMessage : batch.messages()) {
      Replica replica = replicas.get(groupMessage.group());
      if (replica == null) {
        context.metrics.peerMessagesRefused.incrementAndGet();
      } else {
        replica.receive(
            groupMessage.message(), groupMessage.incarnation(), groupMessage.groupMillis());
      }
    }
  }

  /** Dispatches client requests, with one log entry and one ReadIndex round per group. */
  private void dispatchCalls() {
    for (ClientCall call : input.calls) {
      Replica replica = replicas.get(call.group());
      if (replica == null) {
        context.replies.notApplied(
            call, ErrorCode.ERROR_CODE_UNKNOWN_GROUP, ClientIngress.NOT_HOSTED);
        continue;
      }
      boolean first = !replica.hasBatchedRequests();
      replica.addRequest(call);
      if (first && replica.hasBatchedRequests()) {
        replicasWithRequests.add(replica);
      }
    }
    replicasWithRequests.forEach(Replica::submitBatched);
  }

  private void peerDisconnected(int node) {
    for (Replica replica : replicas.values()) {
      if (replica.hasMember(node)) {
        // If the lost peer was the leader and this node started much later, other followers
        // campaign first, because a JVM that has not warmed up makes a slow leader.
        replica.step(new Input.PeerUnreachable(node, context.isLessWarmedUpThan(node)));
      }
    }
  }

  /** Sends each peer one periodic keep-alive, which replaces the heartbeats of all idle groups. */
  private void sendKeepAlives() {
    if (context.nowNanos - keepAliveNanos >= 0) {
      long period = context.options.raft().keepAliveNanos();
      keepAliveNanos = (Math.floorDiv(context.nowNanos, period) + 1) * period;
      if (replicas.values().stream().anyMatch(Replica::isQuiescent)) {
        peerSet.nodes().forEach(context.peers::addKeepAlive);
      }
    }
  }

  /**
   * Writes to disk, and sends the messages queued for other nodes ({@code context.peers}). Messages
   * that depend on a write leave only after its fsync, and {@code sendImmediate} sends the others.
   */
  private void syncAndSend() {
    for (int syncs = 0; wal.isDirty() && syncs < MAX_SYNCS_PER_PASS; syncs++) {
      context.peers.sendImmediate();
      sync();
      activeReplicas.forEach(Replica::onDurable);
    }
    if (wal.isDirty()) {
      context.peers.sendImmediate();
    } else {
      context.peers.sendAll();
      replicaSet.onDurable();
    }
  }

  /** Reports failures of the log's file thread now, not when the next segment is needed. */
  private void checkDisk() {
    try {
      wal.checkBackground();
    } catch (IOException e) {
      throw new StorageFailure("creating or deleting log segments", e);
    }
  }

  private void sync() {
    long startedNanos = context.clock.nanoTime();
    activeReplicas.forEach(Replica::persistHardState);
    try {
      wal.sync();
    } catch (IOException e) {
      throw new StorageFailure("syncing the log", e);
    }
    long now = context.clock.nanoTime();
    context.metrics.fsync.record(now - startedNanos);
    context.nowNanos = Math.max(context.nowNanos, now);
    context.syncedNanos = context.nowNanos;
    sealNanos = context.nowNanos + SEAL_AFTER_NANOS;
  }

  /**
   * Seals an idle log with an empty batch, which proves that the last sync completed. Recovery then
   * cannot mistake damage to the synced data for a torn write (hazard H34).
   */
  private void sealIfIdle() {
    if (wal.isUnsealed() && context.nowNanos - sealNanos >= 0) {
      try {
        wal.seal();
      } catch (IOException e) {
        throw new StorageFailure("writing the log", e);
      }
    }
  }

  /** Limits the size of the node's log, whatever the limits of each group (hazard H53). */
  private void enforceWalLimit() {
    if (context.nowNanos - nextWalCheckNanos < 0) {
      return;
    }
    nextWalCheckNanos = context.nowNanos + WAL_CHECK_INTERVAL_NANOS;
    context.metrics.walWrittenBytes.set(wal.writtenBytes());
    if (context.nowNanos - quietCheckNanos >= 0) {
      quietCheckNanos = context.nowNanos + QUIET_NANOS;
      quiet = wal.writtenBytes() - writtenAtQuietCheck < segmentBytes() / QUIET_DIVISOR;
      writtenAtQuietCheck = wal.writtenBytes();
      if (quiet) {
        // A snapshot left from an earlier transfer can be deleted only once the log is compacted
        // past it.
        replicas.values().forEach(replica -> replica.compaction.startIfSnapshotIsStale());
      }
    }
    quiet &= wal.writtenBytes() - writtenAtQuietCheck < segmentBytes() / QUIET_DIVISOR;
    // A group normally compacts its log only after enough writes, so a quiet node would keep its
    // old segments forever. Its limit is therefore two segments. Compaction normally keeps the
    // entries that a backup has yet to archive, but gives them up if the log exceeds maxWalBytes.
    long limit = context.options.limits().maxWalBytes();
    long size = wal.sizeBytes();
    if (size <= (quiet ? Math.min(limit, 2 * segmentBytes()) : limit)) {
      return;
    }
    replicas
        .values()
        .forEach(replica -> replica.compaction.dropBackupRetentionIfNeeded(size - limit));
    Optional<Integer> holder = wal.groupHoldingOldestSegment();
    if (holder.isPresent() && replicas.containsKey(holder.get())) {
      replica(holder.get()).compaction.startNow(size > limit, size - limit > limit / 4);
    }
  }

  private long segmentBytes() {
    return context.options.wal().segmentBytes();
  }

  private void status(LoopEvent.StatusRequested requested) {
    NodeStatus.Builder status =
        statusReport.build(
            requested.groups() == null ? replicas.values() : hostedReplicas(requested.groups()));
    if (requested.stateHash()) {
      context.applier.submit(new ApplierWork.Status(status, requested.future()));
    } else {
      requested.future().complete(status.build());
    }
  }

  private List<Replica> hostedReplicas(Set<Integer> groups) {
    return groups.stream().filter(replicas::containsKey).map(this::replica).toList();
  }

  private boolean tryCompleteLeaderRequest(LoopEvent.LeaderRequested requested) {
    Replica replica = replicas.get(requested.group());
    if (replica == null) {
      return requested
          .future()
          .completeExceptionally(
              new IllegalArgumentException("group " + requested.group() + " is not hosted here"));
    }
    return requested.future().isDone()
        || (replica.leader() != 0 && requested.future().complete(replica.leader()));
  }

  private void startDrain(LoopEvent.DrainRequested requested) {
    if (drain != null) {
      drain.addWaiter(requested.done());
    } else {
      drain =
          new ShutdownDrain(context, queue, replicas, requested.deadlineNanos(), requested.done());
    }
  }

  private long nanosToNextPass() {
    long deadline = activeReplicas.endPass(!wal.isDirty());
    if (wal.isDirty() || !queue.isEmpty()) {
      return 0;
    }
    deadline = Math.min(deadline, transfers.nextDeadlineNanos());
    deadline = Math.min(deadline, membershipChanges.nextDeadlineNanos());
    deadline = Math.min(deadline, replicaSet.nextDeadlineNanos());
    if (context.anyWaitsToApply()) {
      deadline = Math.min(deadline, context.nowNanos + MEMORY_RETRY_NANOS);
    }
    if (wal.isUnsealed()) {
      deadline = Math.min(deadline, sealNanos);
    }
    if (activeReplicas.anyQuiescent()) {
      deadline = Math.min(deadline, keepAliveNanos);
    }
    if (drain != null) {
      deadline = Math.min(deadline, drain.deadlineNanos());
    }
    return deadline == Long.MAX_VALUE
        ? Long.MAX_VALUE
        : Math.max(0, deadline - context.clock.nanoTime());
  }

  /** Refuses all requests and reports the failure. Nothing is acknowledged or sent afterwards. */
  private void stop(int exitCode, String message, Throwable failure) {
    log.error("{}: the loop stops, exit code {}", context.options.name(), exitCode, failure);
    abandon(ErrorCode.ERROR_CODE_REPLICA_FAILED, message);
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    fatal.fatal(exitCode, message + ": " + failure.getMessage() + ": " + cause, cause);
  }

  /** Fails every pending and queued request. Called during or after the last pass. */
  void abandon(ErrorCode error, String message) {
    stopped = true;
    queue.close();
    // Proposals come first: their outcome is unknown. Requests that were never proposed follow.
    for (Replica replica : replicas.values()) {
      replica.close(error, message);
    }
    do {
      queue.drainInto(input); // appends to the input left by a failed pass
      for (ClientCall call : input.calls) {
        context.replies.notApplied(call, error, message);
      }
      for (LoopEvent event : input.events) {
        refuse(event, message);
      }
      input.clear();
    } while (!queue.isEmpty());
    leaderRequests.forEach(requested -> refuse(requested, message));
    leaderRequests.clear();
    transfers.close();
    membershipChanges.close();
    replicaSet.abandon(message);
    if (drain != null) {
      drain.finish();
    }
    context.replies.flush();
  }

  private static void refuse(LoopEvent event, String message) {
    IllegalStateException stopped = new IllegalStateException(message);
    switch (event) {
      case LoopEvent.MemberChangeRequested requested -> {
        try {
          requested.listener().progress(MembershipChanges.refusal(message));
        } catch (RuntimeException e) {
          // This listener may be why the pass failed. The node must still stop.
          log.warn("the listener of a membership change failed", e);
        }
      }
      case LoopEvent.StatusRequested requested -> requested.future().completeExceptionally(stopped);
      case LoopEvent.LeaderRequested requested -> requested.future().completeExceptionally(stopped);
      case LoopEvent.LeaderTransferRequested requested ->
          requested.future().completeExceptionally(stopped);
      case LoopEvent.DrainRequested requested -> requested.done().completeExceptionally(stopped);
      case LoopEvent.SeedBootstrapRequested requested ->
          requested.done().completeExceptionally(stopped);
      case LoopEvent.OpenRequested requested -> requested.done().completeExceptionally(stopped);
      case LoopEvent.DeleteRequested requested -> requested.done().completeExceptionally(stopped);
      case LoopEvent.BootstrapRequested requested ->
          requested.done().completeExceptionally(stopped);
      case LoopEvent.CopyRequested requested -> requested.done().completeExceptionally(stopped);
      case LoopEvent.BackupRequested requested -> requested.refuse().run();
      case LoopEvent.PeerDisconnected _, LoopEvent.StepDone _, LoopEvent.AddressesChanged _ -> {}
    }
  }
}
