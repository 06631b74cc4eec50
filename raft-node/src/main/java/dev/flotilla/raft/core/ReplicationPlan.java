package dev.flotilla.raft.core;

/**
 * Decides what a follower is sent next. {@link #next} has an answer for every state, so that no
 * follower is forgotten (H43). This class also decides which entries compaction must keep for
 * followers that receive a snapshot.
 *
 * <p>After a snapshot a follower needs the entries that follow it. If the log were compacted past
 * the snapshot during the transfer, the follower would need another one, and under steady writes
 * this would never end. So the log keeps these entries until the follower has caught up, but for at
 * most {@link #PIN_NANOS} more than the transfer may take: a slow follower must not fill the
 * leader's disk (H53).
 *
 * <p>A snapshot costs far more than the log if the state is large, or on a link between sites. The
 * log then keeps all that a follower lacks, however silent or slow it is, until the node says that
 * it has no room.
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
  private long wantedIndex;

  /** As of the last request. */
  private long transferNanos;

  private boolean hasRoom;
  private boolean isLarge;

  ReplicationPlan(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  static Next next(Progress progress, SnapshotMeta base, long lastIndex, long nowNanos) {
    if (progress.state == Progress.State.SNAPSHOT || progress.paused) {
      return Next.WAIT;
    }
    if (progress.nextIndex <= base.index()) {
      // prevIndex = nextIndex - 1 lies before the base, so its term is no longer known.
      return nowNanos < progress.snapshotRetryNanos ? Next.WAIT : Next.SNAPSHOT;
    }
    if (progress.state == Progress.State.PROBE) {
      return progress.matchIndex == lastIndex ? Next.WAIT : Next.APPEND;
    }
    return progress.nextIndex > lastIndex || progress.inflights.isFull() ? Next.WAIT : Next.APPEND;
  }

  void begin(Progress progress) {
    progress.toSnapshot();
    progress.pinnedIndex = replica.log.base().index();
    progress.pinnedUntilNanos = replica.nowNanos + PIN_NANOS;
    replica.out.emit(new Effect.SnapshotNeeded(progress.node));
  }

  void sent(Progress progress, boolean success, long index, long round) {
    if (progress.state != Progress.State.SNAPSHOT) {
      return;
    }
    if (!success) {
      // The follower may be down: continue when it answers a round, and delay the next snapshot.
      progress.pinnedUntilNanos = Progress.NEVER;
      progress.snapshotRetryNanos = replica.nowNanos + replica.options.electionTimeoutMinNanos();
      progress.toProbe(progress.matchIndex + 1);
      progress.pause(round);
      return;
    }
    // The snapshot is delivered, but not installed. The follower acknowledges the installation with
    // an AppendEntriesReply. If that is lost, its answer to a later round ends the wait.
    progress.snapshotDelivered = true;
    progress.snapshotIndex = index;
    progress.pinnedIndex = Math.max(progress.pinnedIndex, index);
    progress.pause(round);
  }

  void matched(Progress progress) {
    if (progress.pinnedUntilNanos == Progress.NEVER) {
      return;
    }
    progress.pinnedIndex = Math.max(progress.pinnedIndex, progress.matchIndex);
    if (progress.matchIndex >= replica.commitment.index()) {
      progress.pinnedUntilNanos = Progress.NEVER;
    }
  }

  /** Remembers the index: what cannot be compacted yet is compacted later. */
  void compact(Input.Compact request) {
    transferNanos = request.transferNanos();
    hasRoom = request.hasRoom();
    isLarge = request.isLarge();
    wantedIndex = Math.max(wantedIndex, request.index());
    compactNow();
  }

  /**
   * The follower needs the entries after this index, unless a snapshot must replace them anyway.
   */
  private long lacksAfter(Progress progress) {
    long index = Math.max(progress.matchIndex, progress.pinnedIndex);
    return index < replica.log.base().index() ? Long.MAX_VALUE : index;
  }

  void compactNow() {
    long index = Math.min(wantedIndex, replica.commitment.announcedIndex());
    for (Progress progress : followers.all()) {
      if (replica.nowNanos - transferNanos < progress.pinnedUntilNanos) {
        index = Math.min(index, progress.pinnedIndex);
      }
      if (hasRoom && (isLarge || progress.inflights.isDistant())) {
        index = Math.min(index, lacksAfter(progress));
      }
    }
    if (index <= replica.log.base().index()) {
      return;
    }
    SnapshotMeta base =
        new SnapshotMeta(
            index,
            replica.log.termAt(index),
            replica.log.chainAt(index),
            replica.memberships.at(index));
    replica.log.compactTo(base);
    replica.memberships.compactTo(index);
    replica.out.emit(new Effect.Compacted(base));
  }
}
