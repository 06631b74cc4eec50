package dev.flotilla.raft.apply;

import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine.PendingCheckpoint;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.util.Optional;

/**
 * A notification to the node's event loop from the {@link Applier} or the {@link SnapshotWorker}.
 * Events are never dropped, because a replica would wait forever for a lost one.
 */
public sealed interface ApplyEvent {

  interface Listener {
    void onEvent(ApplyEvent event);

    /** Queues an event without waking the event loop. */
    void onQuietEvent(ApplyEvent event);
  }

  /** An event that concerns the replica of one group. */
  sealed interface OfReplica extends ApplyEvent {
    int group();
  }

  /**
   * Reports the state machine's applied position and its next {@link Wake}, if any.
   *
   * @param bytes the size of the entries applied since the last such event; the event loop limits
   *     the bytes awaiting apply, and may submit that many more
   */
  record Applied(int group, AppliedPosition position, long bytes, Optional<Wake> wake)
      implements OfReplica {}

  record Flushed(int group, AppliedPosition position) implements OfReplica {}

  /** The disk is too full to flush the state machine. Nothing is lost; the log is not compacted. */
  record FlushFailed(int group, String reason) implements OfReplica {}

  /** The snapshot at log position {@code base} has replaced the state. */
  record Installed(int group, SnapshotMeta base) implements OfReplica {}

  /** Requests a checkpoint in {@code staging}, because no snapshot is new enough for the peer. */
  record CheckpointNeeded(int group, int peer, String staging) implements OfReplica {}

  record CheckpointTaken(int group, String staging, PendingCheckpoint checkpoint)
      implements OfReplica {}

  /** A checkpoint has been checksummed and stored as a snapshot, and can be sent to peers. */
  record SnapshotPublished(int group, StoredSnapshot snapshot) implements OfReplica {}

  record SnapshotFailed(int group, String reason) implements OfReplica {}

  record SnapshotReceived(int group, int from, long term, SnapshotMeta base, String directory)
      implements OfReplica {}

  record SnapshotSent(int group, int peer, boolean success, long index) implements OfReplica {}

  /** Reports whether the disk has enough space to apply entries, which is initially assumed. */
  record DiskSpaceChanged(int group, boolean hasSpace) implements OfReplica {}

  /** The state machine threw an exception, so its replica must stop (hazard H30). */
  record MachineFailed(int group, String reason, Throwable cause) implements OfReplica {}

  /** A temporary storage error has left the state machine unusable until it is opened again. */
  record ReopenNeeded(int group) implements ApplyEvent {}

  /** The disk failed, so the node must stop. {@code damagedGroup} is 0 if no state is damaged. */
  record StorageFailed(String operation, int damagedGroup, Throwable cause) implements ApplyEvent {}

  /** Every state machine is flushed, as {@link ApplierWork.Drain} requests. */
  record Drained() implements ApplyEvent {}
}
