package dev.flotilla.raft.apply;

import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.util.Optional;

/**
 * Reports from the applier and the snapshot worker to the loop. They are never dropped, because a
 * replica would wait for a lost one forever.
 */
public sealed interface ApplyEvent {

  interface Listener {
    void onEvent(ApplyEvent event);

    /** Adds an event without waking the loop. */
    void onQuietEvent(ApplyEvent event);
  }

  sealed interface OfReplica extends ApplyEvent {
    int group();
  }

  /**
   * The state machine's position.
   *
   * @param bytes size of the entries applied since the last such event, which frees room in the
   *     apply window
   */
  record Applied(int group, AppliedPosition position, long bytes, Optional<Wake> wake)
      implements OfReplica {}

  record Flushed(int group, AppliedPosition position) implements OfReplica {}

  /** The disk is too full to flush the state machine. Nothing is lost; the log is not compacted. */
  record FlushFailed(int group, String reason) implements OfReplica {}

  /** The snapshot at {@code base} has replaced the state. */
  record Installed(int group, SnapshotMeta base) implements OfReplica {}

  /** No stored snapshot is new enough: write a checkpoint into {@code staging}. */
  record CheckpointWanted(int group, int peer, String staging) implements OfReplica {}

  record CheckpointTaken(int group, String staging, AppliedPosition position)
      implements OfReplica {}

  record SnapshotPublished(int group, StoredSnapshot snapshot) implements OfReplica {}

  record SnapshotFailed(int group, String reason) implements OfReplica {}

  record SnapshotReceived(int group, int from, long term, SnapshotMeta base, String directory)
      implements OfReplica {}

  record SnapshotSent(int group, int peer, boolean success, long index) implements OfReplica {}

  /** Whether the disk has room to apply entries; initially true. */
  record DiskSpaceChanged(int group, boolean hasSpace) implements OfReplica {}

  /** The state machine threw an exception: its replica must stop (H30). */
  record MachineFailed(int group, String reason, Throwable cause) implements OfReplica {}

  /**
   * The disk failed: the node must stop.
   *
   * @param damagedGroup the group whose state is damaged; 0 for none
   */
  record StorageFailed(String doing, int damagedGroup, Throwable cause) implements ApplyEvent {}

  /** Every state machine is flushed, after {@link ApplierWork.Drain}. */
  record Drained() implements ApplyEvent {}
}
