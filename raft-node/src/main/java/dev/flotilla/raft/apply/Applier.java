package dev.flotilla.raft.apply;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.StateMachine.PendingCheckpoint;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.PendingProposals.Proposal;
import dev.flotilla.raft.request.ReplyOutbox;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the state machines of one group or of all groups outside the node's event loop, so that slow
 * work does not delay heartbeats (hazard H26 in docs/internals/hazards.md). One thread at a time
 * calls {@link #pass}, which processes the queued work; {@link #submit} is thread-safe.
 *
 * <p>The queue needs no limit, because the event loop submits only a bounded number of entries and
 * requests per group.
 *
 * <p>A state machine that throws is never called again, and its replica stops; other groups
 * continue (hazard H30). A failed disk or damaged files stop the whole node, because all groups
 * share the disk. When the disk is full, the work is kept and retried; queries are still answered.
 * After another temporary {@link StorageError}, the replica is reopened.
 */
public final class Applier implements ApplyExecutor, ApplyExecutor.Worker {
  private static final Logger log = LoggerFactory.getLogger(Applier.class);

  /** The maximum total size of the entries in one call of a state machine (hazard H52). */
  public static final long PAGE_BYTES = 1L << 20;

  /** Limits how long replies and progress reports wait for the end of a pass. */
  private static final int MAX_TASKS_PER_PASS = 1_024;

  /** The time without entries after which a state machine may wait for the disk. */
  private static final long IDLE_NANOS = 1_000_000_000L;

  private static final String STOPPED = "the node has stopped";

  private final Clock clock;
  private final ApplyEvent.Listener listener;
  private final NodeMetrics metrics;
  // Each group's state machine, with its waiting work. A dirty handle may have progress to report.
  private final SortedMap<Integer, StateMachineHandle> handles;
  private final ReplyOutbox replies = new ReplyOutbox();
  private final ArrayDeque<ApplierWork> currentBatch = new ArrayDeque<>();
  private final ArrayList<StateMachineHandle> dirtyHandles = new ArrayList<>();
  private final ArrayDeque<ApplierWork> queue = new ArrayDeque<>();
  private final ApplyTimes times;
  private final QueryRunner queries;
  private volatile Runnable wakeUp = () -> {};

  public Applier(
      Clock clock,
      ApplyEvent.Listener listener,
      NodeMetrics metrics,
      NodeBudget budget,
      SortedMap<Integer, StateMachineHandle> handles) {
    this.clock = clock;
    this.listener = listener;
    this.metrics = metrics;
    this.handles = handles;
    this.times = new ApplyTimes(budget, metrics.clientDelay, new StepCosts());
    this.queries =
        new QueryRunner(
            clock,
            replies,
            times,
            () -> wakeUp.run(),
            (handle, cause) -> fail(handle, "answering a query", cause));
    // The first pass reports each state machine's position and wake; see publish().
    handles.values().forEach(this::markDirty);
  }

  @Override
  public List<Applier> workers() {
    return List.of(this);
  }

  @Override
  public void onWork(Runnable action) {
    wakeUp = action;
  }

  @Override
  public void submit(ApplierWork work) {
    synchronized (queue) {
      queue.add(work);
    }
    wakeUp.run();
  }

  @Override
  public long pass() {
    long startedNanos = clock.nanoTime();
    long waitNanos = processQueue();
    replies.flush();
    metrics.applierBusyNanos.addAndGet(clock.nanoTime() - startedNanos);
    return waitNanos;
  }

  ReplyOutbox replies() {
    return replies;
  }

  /** Does the same as {@link #pass}, but leaves flushing the {@link #replies} to the caller. */
  long processQueue() {
    retryBlocked(clock.nanoTime());
    handles.values().forEach(queries::answerLoaded);
    boolean more;
    synchronized (queue) {
      while (!queue.isEmpty() && currentBatch.size() < MAX_TASKS_PER_PASS) {
        currentBatch.add(queue.remove());
      }
      more = !queue.isEmpty();
    }
    while (!currentBatch.isEmpty()) {
      perform(currentBatch.remove());
    }
    for (StateMachineHandle handle : dirtyHandles) {
      publish(handle);
      handle.dirty = false;
    }
    dirtyHandles.clear();
    long waitNanos = Math.min(runTimers(), untilRetryNanos());
    return more ? 0 : waitNanos;
  }

  /** Expires requests and finishes idle groups' writes. Returns the nanoseconds until next due. */
  private long runTimers() {
    long nowNanos = clock.nanoTime();
    long nextNanos = Long.MAX_VALUE;
    for (StateMachineHandle handle : handles.values()) {
      nextNanos = Math.min(nextNanos, handle.blocked.expire(nowNanos, replies));
      nextNanos = Math.min(nextNanos, queries.expire(handle, nowNanos));
      if (handle.failure == null && handle.machine.hasDeferredWrite()) {
        if (nowNanos - handle.appliedNanos >= IDLE_NANOS) {
          handle.appliedNanos = nowNanos;
          call(handle, "writing its state", handle.machine::finishDeferredWrite);
        }
        nextNanos = Math.min(nextNanos, handle.appliedNanos + IDLE_NANOS);
      }
    }
    return nextNanos == Long.MAX_VALUE ? Long.MAX_VALUE : nextNanos - nowNanos;
  }

  private void call(StateMachineHandle handle, String operation, Runnable action) {
    try {
      if (handle.failure == null) {
        action.run();
      }
    } catch (Throwable e) {
      fail(handle, operation, e);
    }
  }

  private void prefetch(StateMachineHandle handle, List<Entry> entries) {
    call(
        handle,
        "prefetching records",
        () -> handle.machine.prefetch(EntryPages.toCommittedEntries(entries)));
  }

  private void perform(ApplierWork work) {
    switch (work) {
      case ApplierWork.Apply apply -> runInOrder(handle(apply.group()), apply);
      case ApplierWork.Query query -> queries.run(handle(query.group()), query);
      case ApplierWork.Prefetch prefetch -> prefetch(handle(prefetch.group()), prefetch.entries());
      case ApplierWork.Install install -> runInOrder(handle(install.group()), install);
      case ApplierWork.Checkpoint checkpoint -> checkpoint(handle(checkpoint.group()), checkpoint);
      case ApplierWork.Flush flush -> {
        StateMachineHandle handle = handle(flush.group());
        long nowNanos = clock.nanoTime();
        boolean isIdle =
            Math.min(nowNanos - handle.appliedNanos, nowNanos - handle.queriedNanos) >= IDLE_NANOS;
        flush(handle, flush.urgent() || (flush.forced() && isIdle));
      }
      case ApplierWork.Status status -> status(status.status(), status.future());
      case ApplierWork.Inspect<?> visit -> visit.run(handle(visit.group()));
      case ApplierWork.Open open -> {
        handles.put(open.handle().group, open.handle());
        markDirty(open.handle());
      }
      case ApplierWork.Close close -> {
        StateMachineHandle handle = handle(close.group());
        handles.remove(handle.group);
        dirtyHandles.remove(handle);
        close(handle, "this node has closed its replica");
        close.then().run();
      }
      case ApplierWork.Drain drain -> drain(drain.then());
    }
  }

  private StateMachineHandle handle(int group) {
    StateMachineHandle handle = handles.get(group);
    if (handle == null) {
      throw new IllegalStateException("no state machine for group " + group);
    }
    return handle;
  }

  /** Changes the state now, or queues the work if a full disk blocks the group's earlier work. */
  private void runInOrder(StateMachineHandle handle, ApplierWork work) {
    if (handle.blocked.isEmpty()) {
      changeState(handle, work, currentBatch);
    } else {
      handle.blocked.add(work);
    }
  }

  private void changeState(
      StateMachineHandle handle, ApplierWork work, Deque<ApplierWork> following) {
    if (work instanceof ApplierWork.Apply apply) {
      apply(handle, apply, following);
    } else if (work instanceof ApplierWork.Install install) {
      install(handle, install);
    }
  }

  private void retryBlocked(long nowNanos) {
    for (StateMachineHandle handle : handles.values()) {
      if (handle.blocked.untilRetryNanos(nowNanos) > 0) {
        continue;
      }
      do {
        changeState(handle, handle.blocked.takeFirst(), handle.blocked.remaining());
      } while (handle.blocked.untilRetryNanos(nowNanos) == 0);
      if (handle.blocked.isEmpty() && handle.failure == null) {
        handle.waitsForSpace = false;
        log.info(
            "{}: disk space available again, applied up to {}",
            handle.name,
            handle.machine.applied().index());
        listener.onEvent(new ApplyEvent.DiskSpaceChanged(handle.group, true));
      }
    }
  }

  private long untilRetryNanos() {
    long nowNanos = clock.nanoTime();
    long nextNanos = Long.MAX_VALUE;
    for (StateMachineHandle handle : handles.values()) {
      nextNanos = Math.min(nextNanos, handle.blocked.untilRetryNanos(nowNanos));
    }
    return nextNanos;
  }

  /** Keeps the work for a retry. The state machine has not changed. */
  private void block(StateMachineHandle handle, ApplierWork work, NoSpaceException cause) {
    if (!handle.waitsForSpace) {
      handle.waitsForSpace = true;
      log.warn(
          "{}: refusing commands, no disk space to apply entries after {}: {}",
          handle.name,
          handle.machine.applied().index(),
          String.valueOf(cause.getCause()));
      listener.onEvent(new ApplyEvent.DiskSpaceChanged(handle.group, false));
    }
    handle.blocked.retryLater(work, clock.nanoTime());
  }

  /** Applies the entries and those queued directly behind them, up to {@link #PAGE_BYTES}. */
  private void apply(
      StateMachineHandle handle, ApplierWork.Apply first, Deque<ApplierWork> following) {
    List<Entry> entries = first.entries();
    List<Proposal> proposals = first.proposals();
    long bytes = first.bytes();
    while (following.peek() instanceof ApplierWork.Apply next
        && next.group() == first.group()
        && bytes + next.bytes() <= PAGE_BYTES) {
      following.remove();
      if (entries == first.entries()) {
        entries = new ArrayList<>(entries);
        proposals = new ArrayList<>(proposals);
      }
      entries.addAll(next.entries());
      proposals.addAll(next.proposals());
      bytes += next.bytes();
    }
    markDirty(handle);
    if (handle.failure != null) {
      refuseProposals(proposals);
      return;
    }
    try {
      long startedNanos = clock.nanoTime();
      List<CommittedEntry> committed = EntryPages.toCommittedEntries(entries);
      List<List<byte[]>> results = handle.machine.apply(committed, maxResultBytes(proposals));
      handle.appliedNanos = clock.nanoTime();
      handle.metrics.apply.record(handle.appliedNanos - startedNanos);
      EntryPages.checkApplied(handle, entries, results);
      times.onApplied(handle, committed, proposals, startedNanos, handle.appliedNanos);
      long commands = 0;
      for (List<byte[]> entryResults : results) {
        commands += entryResults.size();
      }
      handle.metrics.commandsApplied.addAndGet(commands);
      handle.unpublishedBytes += bytes;
      answer(handle, entries, proposals, results);
    } catch (NoSpaceException e) {
      block(handle, new ApplierWork.Apply(handle.group, entries, proposals, bytes), e);
      return;
    } catch (Throwable e) {
      fail(handle, "applying entries from " + entries.getFirst().index(), e);
      refuseProposals(proposals);
      return;
    }
    queries.answerWaiting(handle);
  }

  /** More results could not be sent, and a follower or a replay sends none. */
  private static long maxResultBytes(List<Proposal> proposals) {
    return proposals.isEmpty() ? 0 : proposals.getFirst().calls().getFirst().maxUnreadBytes();
  }

  private void answer(
      StateMachineHandle handle,
      List<Entry> entries,
      List<Proposal> proposals,
      List<List<byte[]>> results) {
    long firstIndex = entries.getFirst().index();
    int applied = 0;
    for (Proposal proposal : proposals) {
      List<byte[]> answers = results.get((int) (proposal.index() - firstIndex));
      List<ClientCall> calls = proposal.calls();
      if (answers.size() != calls.size()) {
        throw new IllegalStateException(
            answers.size() + " answers for " + calls.size() + " commands at " + proposal.index());
      }
      for (int i = 0; i < calls.size(); i++) {
        if (StateMachine.isDropped(answers.get(i))) {
          // The client's retry is deduplicated, as after any lost reply.
          if (replies.failInDoubt(
              calls.get(i), ErrorCode.ERROR_CODE_OVERLOADED, "no memory for the result")) {
            handle.metrics.proposalsUnknown.incrementAndGet();
          }
        } else if (replies.answer(
            calls.get(i), QueryRunner.result(answers.get(i), proposal.term(), proposal.index()))) {
          applied++;
        }
      }
    }
    handle.metrics.proposalsApplied.addAndGet(applied);
  }

  private void install(StateMachineHandle handle, ApplierWork.Install install) {
    markDirty(handle);
    if (handle.failure != null) {
      return;
    }
    try {
      long startedNanos = clock.nanoTime();
      handle.machine.install(install.directory());
      handle.metrics.install.record(clock.nanoTime() - startedNanos);
      AppliedPosition applied = handle.machine.applied();
      if (applied.index() != install.meta().index() || applied.term() != install.meta().term()) {
        throw new IllegalStateException(
            "snapshot of " + install.meta().index() + " installed a state at " + applied);
      }
    } catch (NoSpaceException e) {
      block(handle, install, e);
      return;
    } catch (Throwable e) {
      fail(handle, "installing the snapshot at " + install.meta().index(), e);
      return;
    }
    publish(handle);
    listener.onEvent(new ApplyEvent.Installed(handle.group, install.meta()));
    queries.answerWaiting(handle);
  }

  private void checkpoint(StateMachineHandle handle, ApplierWork.Checkpoint checkpoint) {
    if (handle.failure != null) {
      return;
    }
    long startedNanos = clock.nanoTime();
    PendingCheckpoint pending;
    try {
      pending = handle.machine.startCheckpoint(checkpoint.staging());
    } catch (Throwable e) {
      if (DiskFullException.isCauseOf(e)) {
        listener.onEvent(
            new ApplyEvent.SnapshotFailed(handle.group, "no room for it: " + e.getMessage()));
      } else {
        fail(handle, "writing a checkpoint", e);
      }
      return;
    }
    publish(handle);
    Runnable finish =
        () -> {
          pending.finish().run();
          handle.metrics.checkpoint.record(clock.nanoTime() - startedNanos);
        };
    listener.onEvent(
        new ApplyEvent.CheckpointTaken(
            handle.group, checkpoint.staging(), new PendingCheckpoint(pending.position(), finish)));
  }

  private void flush(StateMachineHandle handle, boolean blocking) {
    if (handle.failure != null) {
      return;
    }
    AppliedPosition position;
    try {
      long startedNanos = clock.nanoTime();
      position = blocking ? handle.machine.flush() : handle.machine.flushAsync();
      handle.metrics.flush.record(clock.nanoTime() - startedNanos);
    } catch (Throwable e) {
      if (DiskFullException.isCauseOf(e)) {
        listener.onEvent(new ApplyEvent.FlushFailed(handle.group, "no room: " + e.getMessage()));
      } else {
        fail(handle, "flushing the state", e);
      }
      return;
    }
    publish(handle);
    listener.onEvent(new ApplyEvent.Flushed(handle.group, position));
  }

  private void drain(Runnable then) {
    handles.values().forEach(handle -> flush(handle, true));
    then.run();
  }

  private void status(NodeStatus.Builder status, CompletableFuture<NodeStatus> answer) {
    for (ReplicaStatus.Builder replica : status.getReplicasBuilderList()) {
      StateMachineHandle handle = handle(replica.getGroup());
      if (handle.failure != null) {
        continue;
      }
      try {
        replica.setStateHash(handle.machine.stateHash());
        replica.setAppliedIndex(handle.machine.applied().index());
      } catch (Throwable e) {
        fail(handle, "computing the state hash", e);
      }
    }
    answer.complete(status.build());
  }

  private void markDirty(StateMachineHandle handle) {
    if (!handle.dirty) {
      handle.dirty = true;
      dirtyHandles.add(handle);
    }
  }

  /** Reports changes of the applied position and the {@link Wake} to the event loop. */
  private void publish(StateMachineHandle handle) {
    if (handle.failure != null) {
      return;
    }
    AppliedPosition applied;
    Optional<Wake> wake;
    try {
      applied = handle.machine.applied();
      wake = handle.machine.wake();
    } catch (Throwable e) {
      fail(handle, "reading its next wake-up", e);
      return;
    }
    boolean sameWake = wake.equals(handle.publishedWake);
    if (applied.equals(handle.reportedPosition) && handle.unpublishedBytes == 0 && sameWake) {
      return;
    }
    ApplyEvent event = new ApplyEvent.Applied(handle.group, applied, handle.unpublishedBytes, wake);
    handle.reportedPosition = applied;
    handle.publishedWake = wake;
    handle.unpublishedBytes = 0;
    if (handle.notifyLoopOnProgress || (wake.isPresent() && !sameWake)) {
      listener.onEvent(event);
    } else {
      // The event loop has no work that waits for this progress, and waking it is expensive.
      listener.onQuietEvent(event);
    }
  }

  private void fail(StateMachineHandle handle, String operation, Throwable cause) {
    handle.failure = "state machine failed " + operation + ": " + cause;
    boolean storage =
        cause instanceof StateStorageException || cause instanceof UncheckedIOException;
    StorageError error = StorageError.of(cause);
    log.error(
        "{}: state machine failed {}; {}",
        handle.name,
        operation,
        !storage
            ? "its replica stops"
            : error.isTemporary() ? "its replica is reopened" : "the node stops",
        cause);
    handle.takeQueries().forEach(query -> queries.refuse(query.calls()));
    for (ApplierWork work : handle.blocked.takeAll()) {
      if (work instanceof ApplierWork.Apply apply) {
        refuseProposals(apply.proposals());
      }
    }
    if (storage && error.isTemporary()) {
      listener.onEvent(new ApplyEvent.ReopenNeeded(handle.group));
    } else if (storage) {
      int damaged = error == StorageError.DAMAGE ? handle.group : 0;
      listener.onEvent(
          new ApplyEvent.StorageFailed(handle.name + ": " + operation, damaged, cause));
    } else {
      listener.onEvent(new ApplyEvent.MachineFailed(handle.group, handle.failure, cause));
    }
  }

  private void refuseProposals(List<Proposal> proposals) {
    proposals.forEach(proposal -> queries.refuse(proposal.calls()));
  }

  @Override
  public void close() {
    synchronized (queue) {
      currentBatch.addAll(queue);
      queue.clear();
    }
    currentBatch.forEach(work -> abandon(work, STOPPED));
    currentBatch.clear();
    handles.values().forEach(handle -> close(handle, STOPPED));
    replies.flush();
  }

  private void close(StateMachineHandle handle, String reason) {
    handle.blocked.takeAll().forEach(work -> abandon(work, reason));
    handle.takeQueries().forEach(query -> abandon(query, reason));
    try {
      handle.machine.close();
    } catch (RuntimeException e) {
      log.error("{}: closing the state machine failed", handle.name, e);
    }
  }

  private void abandon(ApplierWork work, String reason) {
    Consumer<ClientCall> abandon =
        call -> replies.failInDoubt(call, ErrorCode.ERROR_CODE_SHUTTING_DOWN, reason);
    switch (work) {
      case ApplierWork.Apply apply ->
          apply.proposals().forEach(proposal -> proposal.calls().forEach(abandon));
      case ApplierWork.Query query -> query.calls().forEach(abandon);
      case ApplierWork.Status status ->
          status.future().completeExceptionally(new IllegalStateException(reason));
      case ApplierWork.Inspect<?> visit ->
          visit.future().completeExceptionally(new IllegalStateException(reason));
      case ApplierWork.Open open -> close(open.handle(), reason);
      default -> {} // no request is waiting for this work
    }
  }
}
