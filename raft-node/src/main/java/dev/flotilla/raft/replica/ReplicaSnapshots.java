package dev.flotilla.raft.replica;

import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the creation of the snapshots that a leader sends to lagging followers. The state
 * machine writes a checkpoint into a staging directory, which is then published as a stored
 * snapshot. At most one is created at a time, and every follower that needs one meanwhile gets that
 * one. The Raft core decides when to retry after a failure.
 */
final class ReplicaSnapshots {
  private final ReplicaContext context;
  private final int group;
  private final GroupMetrics metrics;

  /** Peers that wait for the snapshot being created. */
  private final TreeSet<Integer> waiting = new TreeSet<>();

  /** The directory of the snapshot being created, or null if there is none. */
  private @Nullable String pendingDirectory;

  private long lastBytes;

  ReplicaSnapshots(ReplicaContext context, int group, GroupMetrics metrics) {
    this.context = context;
    this.group = group;
    this.metrics = metrics;
  }

  /** Arranges for a peer to be sent a snapshot at {@code minIndex} or later. */
  void request(int peer, long term, long minIndex) {
    if (pendingDirectory != null) {
      waiting.add(peer);
    } else {
      context.snapshots.requestSnapshot(group, peer, term, minIndex);
    }
  }

  /** Requests a checkpoint from the state machine, unless one is already being created. */
  void startCheckpoint(int peer, String staging) {
    waiting.add(peer);
    if (pendingDirectory != null) {
      context.snapshots.discard(staging);
      return;
    }
    pendingDirectory = staging;
    context.applier.submit(new ApplierWork.Checkpoint(group, staging));
  }

  void checkpointTaken(String staging, Runnable finish, SnapshotMeta base) {
    metrics.snapshotsTaken.incrementAndGet();
    context.snapshots.publish(group, staging, finish, base, context.clock.wallMillis());
  }

  void onPublished(StoredSnapshot snapshot, long term) {
    pendingDirectory = null;
    lastBytes = snapshot.bytes();
    for (int peer : waiting) {
      context.snapshots.send(group, peer, term, snapshot);
    }
    waiting.clear();
  }

  /** Returns the size of the last snapshot that this replica created, or 0 if there was none. */
  long lastBytes() {
    return lastBytes;
  }

  /** Discards the failed snapshot, and returns the peers that were waiting for it. */
  List<Integer> onFailed() {
    if (pendingDirectory != null) {
      context.snapshots.discard(pendingDirectory);
    }
    pendingDirectory = null;
    metrics.snapshotsFailed.incrementAndGet();
    List<Integer> peers = List.copyOf(waiting);
    waiting.clear();
    return peers;
  }

  /** Forgets the waiting peers, because only a leader sends snapshots. */
  void onLeadershipLost() {
    waiting.clear();
  }
}
