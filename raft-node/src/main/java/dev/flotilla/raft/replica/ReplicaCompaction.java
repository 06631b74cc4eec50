package dev.flotilla.raft.replica;

import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.log.GroupLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the compactions of one replica's log, as decided by its {@link CompactionPolicy} or forced
 * by the size of the node's WAL. Entries not yet archived are retained if space allows.
 */
public final class ReplicaCompaction {
  private static final Logger log = LoggerFactory.getLogger(ReplicaCompaction.class);

  private final ReplicaContext context;
  private final Replica replica;
  private final GroupLog groupLog;
  private final ApplyQueue applyQueue;
  private final CompactionPolicy policy;

  /**
   * Whether the last compaction was forced because the shared log exceeded its size limit. An idle
   * node also forces compactions below that limit, to free disk space.
   */
  private boolean wasOverLimit;

  ReplicaCompaction(
      ReplicaContext context, Replica replica, GroupLog groupLog, ApplyQueue applyQueue) {
    this.context = context;
    this.replica = replica;
    this.groupLog = groupLog;
    this.applyQueue = applyQueue;
    this.policy = new CompactionPolicy(context.options.limits(), groupLog, context.nowNanos);
  }

  void onApplied(long entries, long bytes) {
    policy.onApplied(entries, bytes);
  }

  /**
   * Returns the compaction request for the Raft core, once the state is flushed up to {@code
   * index}. It includes a snapshot's estimated transfer time, by which the core extends its
   * retention of entries for a follower that receives one. {@code snapshotBytes} is the last
   * snapshot's size, which may exceed {@code stateSize()}, the size of current keys and values.
   */
  Input.Compact onFlushed(long index, long snapshotBytes) {
    long stateBytes = Math.max(replica.stateSize().bytes(), snapshotBytes);
    long transferNanos =
        CompactionPolicy.transferNanos(stateBytes, context.options.snapshots().bytesPerSecond());
    // When disk space is low, writes take priority over retaining entries for a follower.
    boolean hasSpace = !context.disk.isLow(context.nowNanos);
    boolean stateExceedsWalLimit = stateBytes > context.options.limits().maxWalBytes();
    return new Input.Compact(
        policy.endFlush(index, groupLog, archivedIndex()),
        hasSpace ? transferNanos : 0,
        // Whether entries may be retained to spare a follower an expensive snapshot.
        hasSpace && (!policy.isForced() || (stateExceedsWalLimit && !wasOverLimit)),
        stateExceedsWalLimit);
  }

  void onFlushFailed(String reason) {
    log.warn(
        "{} {}: the log cannot be compacted: {}", context.options.name(), replica.name, reason);
    policy.onFlushFailed(context.nowNanos);
  }

  /**
   * Returns the last index that backups have archived. When disk space is low, everything counts as
   * archived, because writes take priority.
   */
  private long archivedIndex() {
    long archived = context.backupRetention.archivedIndex(replica.group, context.nowNanos);
    return archived != LogRetention.ALL_ARCHIVED && context.disk.isLow(context.nowNanos)
        ? LogRetention.ALL_ARCHIVED
        : archived;
  }

  public void startIfDue() {
    if (policy.isDue(context.nowNanos)) {
      start(/* force= */ false, /* isOverLimit= */ false, /* isFarOverLimit= */ false);
    }
  }

  /**
   * Forces a compaction, as when the shared log is too large and this group's entries keep its
   * oldest segment from being deleted (hazard H53 in docs/internals/hazards.md).
   */
  public void startNow(boolean isOverLimit, boolean isFarOverLimit) {
    // An earlier forced compaction may still be waiting for a follower to receive a snapshot, and
    // another one would wait too. The exceptions are that disk space is low, or that the shared log
    // has since exceeded its size limit: onFlushed then stops retaining entries for the follower.
    boolean waitsForFollower =
        (wasOverLimit || !isOverLimit)
            && policy.isForcedCompactionPending(groupLog)
            && !context.disk.isLow(context.nowNanos);
    if (!waitsForFollower && policy.retainedAfter(archivedIndex()) > groupLog.base().index()) {
      start(/* force= */ true, isOverLimit, isFarOverLimit);
    }
  }

  /**
   * Compacts the log past a snapshot that is still on disk from an earlier transfer. The snapshot's
   * files may hold long-deleted data, but are kept as long as the log continues from the snapshot.
   */
  public void startIfSnapshotIsStale() {
    long applied = applyQueue.applied().index();
    if (context.snapshots.exchange().store(replica.group).hasUnusedBefore(applied)) {
      startNow(/* isOverLimit= */ false, /* isFarOverLimit= */ false);
    }
  }

  /** Stops retaining entries for backups if they keep the node's log above its limit. */
  public void dropBackupRetentionIfNeeded(long excessBytes) {
    long kept = Math.max(policy.retainedAfter(archivedIndex()), groupLog.base().index());
    if (kept < groupLog.lastIndex() && groupLog.blocksReclaim(kept + 1, excessBytes)) {
      log.warn(
          "{} {}: the log is at its limit, so entries after {} are compacted though no backup has them",
          context.options.name(),
          replica.name,
          kept);
      policy.dropRetention(groupLog.lastIndex());
    }
  }

  /** Asks the applier to flush the state machine, and continues in {@link #onFlushed}. */
  private void start(boolean force, boolean isOverLimit, boolean isFarOverLimit) {
    if (replica.failure() == null && policy.mayFlush(context.nowNanos)) {
      wasOverLimit = isOverLimit;
      policy.beginFlush(force);
      boolean urgent = force && (isFarOverLimit || context.disk.isLow(context.nowNanos));
      context.applier.submit(new ApplierWork.Flush(replica.group, force, urgent));
    }
  }
}
