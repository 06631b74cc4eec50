package dev.flotilla.raft.core;

/**
 * Decides whether the leader sends a follower entries, a snapshot or nothing, and how far the log
 * may be compacted. {@link #next} covers every state, so no follower is left stalled (hazard H43).
 *
 * <p>After a snapshot a follower needs the entries that follow it. If the log were compacted past
 * the snapshot during the transfer, the follower would need another one, and under steady writes
 * this would never end. So these entries are pinned until the follower has caught up, but for at
 * most {@link #PIN_NANOS} longer than the transfer may take: a slow follower must not fill the
 * leader's disk (hazard H53).
 *
 * <p>Sending a snapshot costs far more than sending entries if the state is large or the follower
 * is in another data centre. In these cases the log retains all entries that the follower lacks,
 * however slow or unresponsive the follower is, until the leader's node runs out of space for them.
 */
final class ReplicationPlan {
  static final long PIN_NANOS = 60_000_000_000L;

  enum Next {
    /** Entries, or an empty append that finds out where the logs agree. */
    APPEND,
    SNAPSHOT,
    WAIT
  }

  private final ReplicaState replica;
  private final ProgressTracker followers;

  /** The highest index up to which the state machine has requested compaction. */
  private long requestedIndex;

  /** A snapshot transfer's expected duration. This and the next two are from the last request. */
  private long transferNanos;

  // Whether the node has space to retain entries for lagging followers.
  private boolean hasSpace;
  private boolean isStateLarge;

  ReplicationPlan(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  static Next next(Progress progress, SnapshotMeta base, long lastIndex, long nowNanos) {
    if (progress.state == Progress.State.SNAPSHOT || progress.paused) {
      return Next.WAIT;
    }
    if (progress.nextIndex <= base.index()) {
      // prevIndex = nextIndex - 1 is before the base, so its term is no longer known.
      return nowNanos < progress.snapshotRetryNanos ? Next.WAIT : Next.SNAPSHOT;
    }
    if (progress.state == Progress.State.PROBE) {
      return progress.matchIndex == lastIndex ? Next.WAIT : Next.APPEND;
    }
    return progress.nextIndex > lastIndex || progress.inflights.isFull() ? Next.WAIT : Next.APPEND;
  }

  void beginSnapshot(Progress progress) {
    progress.toSnapshot();
    progress.pinnedIndex = replica.log.base().index();
    progress.pinnedUntilNanos = replica.nowNanos + PIN_NANOS;
    replica.out.emit(new Effect.SnapshotNeeded(progress.node));
  }

  /**
   * Handles the end of a snapshot transfer. Replication pauses until the follower replies, for
   * example to a heartbeat numbered higher than {@code round}.
   */
  void onSnapshotSent(Progress progress, boolean success, long index, long round) {
    if (progress.state != Progress.State.SNAPSHOT) {
      return;
    }
    if (!success) {
      // The follower may be down: wait for its reply to a heartbeat, and delay the next snapshot.
      progress.pinnedUntilNanos = Progress.NEVER;
      progress.snapshotRetryNanos = replica.nowNanos + replica.options.electionTimeoutMinNanos();
      progress.toProbe(progress.matchIndex + 1);
      progress.pause(round);
      return;
    }
    // The snapshot is delivered, but not installed. The follower acknowledges the installation with
    // an AppendEntriesReply. If that is lost, the reply to a later heartbeat round ends the wait.
    progress.snapshotDelivered = true;
    progress.snapshotIndex = index;
    progress.pinnedIndex = Math.max(progress.pinnedIndex, index);
    progress.pause(round);
  }

  void onMatched(Progress progress) {
    if (progress.pinnedUntilNanos == Progress.NEVER) {
      return;
    }
    progress.pinnedIndex = Math.max(progress.pinnedIndex, progress.matchIndex);
    if (progress.matchIndex >= replica.commitment.index()) {
      progress.pinnedUntilNanos = Progress.NEVER;
    }
  }

  /** Compacts as far as possible now, and remembers the requested index for later attempts. */
  void compact(Input.Compact request) {
    transferNanos = request.transferNanos();
    hasSpace = request.hasSpace();
    isStateLarge = request.isLarge();
    requestedIndex = Math.max(requestedIndex, request.index());
    compactNow();
  }

  /**
   * Returns the index after which the follower needs entries, or {@link Long#MAX_VALUE} if it needs
   * a snapshot anyway.
   */
  private long retainAfterIndex(Progress progress) {
    long index = Math.max(progress.matchIndex, progress.pinnedIndex);
    return index < replica.log.base().index() ? Long.MAX_VALUE : index;
  }

  /**
   * Compacts up to the requested index, but not beyond the entries that followers still need, or
   * the announced index.
   */
  void compactNow() {
    long index = Math.min(requestedIndex, replica.commitment.announcedIndex());
    for (Progress progress : followers.all()) {
      if (replica.nowNanos - transferNanos < progress.pinnedUntilNanos) {
        index = Math.min(index, progress.pinnedIndex);
      }
      if (hasSpace && (isStateLarge || progress.inflights.isCrossDataCentre())) {
        index = Math.min(index, retainAfterIndex(progress));
      }
    }
    if (index <= replica.log.base().index()) {
      return;
    }
    SnapshotMeta base =
        new SnapshotMeta(
            index,
            replica.log.termAt(index),
            replica.log.checksumAt(index),
            replica.memberships.at(index));
    replica.log.compactTo(base);
    replica.memberships.compactTo(index);
    replica.out.emit(new Effect.Compacted(base));
  }
}
