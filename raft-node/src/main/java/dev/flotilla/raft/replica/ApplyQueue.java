package dev.flotilla.raft.replica;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.raft.apply.Applier;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.LogCache;
import dev.flotilla.raft.core.RaftCore;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.request.PendingProposals;
import dev.flotilla.raft.request.PendingReads;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Feeds one replica's committed entries, confirmed reads and received snapshots to the applier. A
 * window limits the entries that are submitted but not yet applied, and reads are queued behind the
 * entries that they depend on. Confined to the node's event loop thread.
 */
final class ApplyQueue {
  /** Maximum bytes of entries in the window (hazard H52 in docs/internals/hazards.md). */
  private static final long MAX_WINDOW_BYTES = 8L << 20;

  /**
   * The maximum number of entries in the window. Bytes alone do not bound the work, because a tiny
   * entry may remove many expired records. A replica that catches up would hold all those changes
   * in one batch, and delay the other groups.
   */
  private static final int WINDOW_ENTRIES = 128;

  /**
   * Reads for which a quorum or the lease has confirmed this replica's leadership.
   *
   * @param index the entry that must be applied before the reads run
   * @param leaseEndNanos the end of the leader's lease, before which the reads must complete, or
   *     {@link Long#MAX_VALUE} if a quorum confirmed them
   */
  private record ReadyRead(PendingReads.Batch batch, long index, long leaseEndNanos) {}

  /** A received snapshot that waits until its base is durable in the log. */
  private record PendingInstall(SnapshotMeta base, String directory) {}

  private final ReplicaContext context;
  private final Replica replica;
  private final ReplicaMemory memory;
  private final RaftCore core;
  private final StateMachineHandle stateMachine;
  private final ClientRequests requests;

  /** Advanced to each entry's timestamp. A read's time is on this clock. */
  private final LeaderClock leaderClock;

  /**
   * The window's size, which follows that of the Raft core's entry cache and is thus smaller on a
   * small heap. The minimum is one page: the entries of one call to the state machine.
   */
  private final long windowBytes;

  private final List<ReadyRead> readyReads = new ArrayList<>();

  /** The pending requests for the state hash at an index above {@link #submittedIndex}. */
  private final NavigableMap<Long, CompletableFuture<OptionalLong>> hashes = new TreeMap<>();

  /** The last entry that is committed and durable. */
  private long durableCommitIndex;

  /** The last entry submitted to the applier; never above {@link #durableCommitIndex}. */
  private long submittedIndex;

  private long submittedBytes;

  /** The last entry whose records the state machine was told to load. */
  private long prefetchedIndex;

  /** The state machine's position, as last reported. */
  private AppliedPosition applied;

  /** The directory of the snapshot last offered to the core, in case the core accepts it. */
  private String offeredDirectory = "";

  private @Nullable PendingInstall installing;

  ApplyQueue(
      ReplicaContext context,
      Replica replica,
      RaftCore core,
      StateMachineHandle stateMachine,
      ClientRequests requests,
      LeaderClock leaderClock) {
    this.context = context;
    this.replica = replica;
    this.memory = new ReplicaMemory(context.env.memory(), new LogCache(core));
    this.core = core;
    this.stateMachine = stateMachine;
    this.requests = requests;
    this.leaderClock = leaderClock;
    this.windowBytes =
        Math.clamp(context.options.raft().maxCachedBytes(), Applier.PAGE_BYTES, MAX_WINDOW_BYTES);
    this.applied = stateMachine.reportedPosition;
    this.durableCommitIndex = applied.index();
    this.submittedIndex = applied.index();
  }

  AppliedPosition applied() {
    return applied;
  }

  long durableCommitIndex() {
    return durableCommitIndex;
  }

  /**
   * Returns the metadata for a snapshot, with the membership in effect at that position, never a
   * newer one (hazard H40).
   *
   * <p>After recovery from a damaged disk, that membership may be unknown, and is then empty. This
   * is safe: a replica that installs the snapshot neither votes nor campaigns until a later entry
   * names the members. Waiting for such an entry could block forever, when committing it needs the
   * follower that waits for the snapshot.
   */
  SnapshotMeta baseAt(AppliedPosition position) {
    long index = position.index();
    return new SnapshotMeta(
        index, position.term(), core.checksumAt(index), core.membershipAt(index));
  }

  void onCommitted(long index) {
    durableCommitIndex = Math.max(durableCommitIndex, index);
  }

  void addRead(PendingReads.Batch batch, Effect.ReadReady ready) {
    long index = Math.max(ready.index(), submittedIndex);
    readyReads.add(new ReadyRead(batch, index, ready.leaseEndNanos()));
  }

  /** Records the applier's progress; returns the number of newly applied entries. */
  long applied(ApplyEvent.Applied event) {
    submittedBytes -= event.bytes();
    memory.setApplying(submittedBytes);
    AppliedPosition position = event.position();
    long entries = position.index() - applied.index();
    if (entries <= 0) {
      return 0;
    }
    applied = position;
    reportProgress();
    return entries;
  }

  void reportProgress() {
    requests.backpressure.onProgress(applied.index(), durableCommitIndex);
  }

  void setOffered(String directory) {
    offeredDirectory = directory;
  }

  /** Prepares to install the snapshot that the core accepted. The log restarts at its base. */
  void install(SnapshotMeta base) {
    durableCommitIndex = base.index();
    submittedIndex = base.index();
    installing = new PendingInstall(base, offeredDirectory);
    abandonHashes();
  }

  /** Submits a waiting snapshot for installation, now that all log writes are durable. */
  void onDurable() {
    PendingInstall ready = installing;
    if (ready != null) {
      installing = null;
      context.applier.submit(
          new ApplierWork.Install(stateMachine.group, ready.base(), ready.directory()));
    }
  }

  /**
   * Returns whether there are entries to submit, and capacity for them in the window and in the
   * node's memory. A replica that lacks only the memory waits in line for it.
   */
  boolean isDue() {
    boolean due =
        submittedIndex < windowEnd() && submittedBytes < windowBytes && installing == null;
    if (due && !memory.mayApply()) {
      context.waitingToApply.add(replica);
      return false;
    }
    if (!context.waitingToApply.isEmpty()) {
      context.waitingToApply.remove(replica);
    }
    return due;
  }

  private long windowEnd() {
    return Math.min(durableCommitIndex, applied.index() + WINDOW_ENTRIES);
  }

  /** Returns the next entries to submit, see {@link RaftCore#entries}. */
  List<Entry> next() {
    long last = hashes.isEmpty() ? windowEnd() : Math.min(windowEnd(), hashes.firstKey());
    return core.entries(submittedIndex + 1, last, Applier.PAGE_BYTES);
  }

  /**
   * Returns the state hash at exactly this applied index. The result is empty if the state is
   * already past the index or the hash cannot be computed.
   */
  CompletableFuture<OptionalLong> stateHashAt(long index) {
    var hash = hashes.computeIfAbsent(index, _ -> new CompletableFuture<>());
    submitHashes();
    return hash;
  }

  private void submitHashes() {
    while (!hashes.isEmpty() && hashes.firstKey() <= submittedIndex) {
      var request = hashes.pollFirstEntry();
      CompletableFuture<OptionalLong> hash = new CompletableFuture<>();
      var _ =
          hash.exceptionally(_ -> OptionalLong.empty()).thenAccept(request.getValue()::complete);
      context.applier.submit(
          new ApplierWork.Inspect<>(
              stateMachine.group,
              machine ->
                  machine.applied().index() == request.getKey()
                      ? OptionalLong.of(machine.stateHash())
                      : OptionalLong.empty(),
              hash));
    }
  }

  private void abandonHashes() {
    hashes.values().forEach(hash -> hash.complete(OptionalLong.empty()));
    hashes.clear();
  }

  /**
   * Lets the state machine load the entries' records while they are being replicated. A replica
   * that is behind does so in {@link #submit}, where the window bounds the entries' memory.
   */
  void onAppended(List<Entry> entries) {
    if (!isBehind()) {
      prefetch(entries);
    }
  }

  private void prefetch(List<Entry> entries) {
    if (stateMachine.machine.readsAreSlow()) {
      prefetchedIndex = entries.getLast().index();
      context.applier.submit(new ApplierWork.Prefetch(stateMachine.group, List.copyOf(entries)));
    }
  }

  void submit(List<Entry> entries) {
    if (entries.getLast().index() > prefetchedIndex) {
      prefetch(entries);
    }
    List<PendingProposals.Proposal> proposals = new ArrayList<>(entries.size());
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      bytes += entry.sizeBytes();
      leaderClock.advanceTo(entry.stampMillis());
      // There is no proposal if another node proposed the entry.
      PendingProposals.Proposal proposal = requests.takeCommitted(entry.index(), entry.term());
      if (proposal != null) {
        proposal.calls().getFirst().onQueued(context.nowNanos);
        proposals.add(proposal);
      }
    }
    submittedIndex = entries.getLast().index();
    submittedBytes += bytes;
    memory.setApplying(submittedBytes);
    context.applier.submit(new ApplierWork.Apply(stateMachine.group, entries, proposals, bytes));
    submitHashes();
  }

  /** Submits the reads that are ready, behind the entries. */
  void submitReads(long term) {
    for (ReadyRead read : readyReads) {
      if (!read.batch().calls().isEmpty()) {
        read.batch().calls().getFirst().onQueued(context.nowNanos);
        context.applier.submit(
            new ApplierWork.Query(
                stateMachine.group,
                read.batch().calls(),
                read.index(),
                term,
                read.leaseEndNanos(),
                read.batch().time()));
      }
    }
    readyReads.clear();
  }

  void countLogMemory() {
    memory.countLog();
  }

  /** Ends the pending reads and requests for a hash, and releases the replica's memory. */
  void close(ErrorCode error, String message) {
    abandonHashes();
    memory.close();
    context.waitingToApply.remove(replica);
    for (ReadyRead read : readyReads) {
      read.batch().calls().forEach(call -> requests.refuse(call, error, message));
    }
    readyReads.clear();
  }

  boolean isBehind() {
    return submittedIndex < durableCommitIndex;
  }

  /** Returns whether every committed entry is applied. */
  boolean isDone() {
    return submittedIndex == durableCommitIndex && applied.index() >= submittedIndex;
  }
}
