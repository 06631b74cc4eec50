package dev.flotilla.raft.node;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.MemberChangeListener;
import dev.flotilla.raft.ReplicaSpec;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A control event for the node's event loop, such as an admin request, a leader lookup or a peer
 * disconnect. Raft messages and client requests are queued separately.
 */
sealed interface LoopEvent {

  record PeerDisconnected(int node) implements LoopEvent {}

  /** Requests the node's status, with the replicas of the given groups, or of all for null. */
  record StatusRequested(
      @Nullable Set<Integer> groups, boolean stateHash, CompletableFuture<NodeStatus> future)
      implements LoopEvent {}

  /** Requests the group's leader. The future completes as soon as a leader is known. */
  record LeaderRequested(int group, CompletableFuture<Integer> future) implements LoopEvent {}

  record LeaderTransferRequested(
      TransferLeadershipRequest request, CompletableFuture<TransferLeadershipReply> future)
      implements LoopEvent {}

  record MemberChangeRequested(ChangeMembersRequest request, MemberChangeListener listener)
      implements LoopEvent {}

  /**
   * Requests that a replica be opened on this node. The result is false if the replica is already
   * open, or is being opened or deleted.
   */
  record OpenRequested(ReplicaSpec spec, CompletableFuture<Boolean> done) implements LoopEvent {}

  /**
   * Requests the deletion of a replica, or of whichever the node has for incarnation 0. The result
   * is false if there is no such replica, or it is being opened or deleted.
   */
  record DeleteRequested(int group, long incarnation, CompletableFuture<Boolean> done)
      implements LoopEvent {}

  /**
   * Requests that a replica be bootstrapped from a seed. The result is false if the replica already
   * has entries, or is being opened or deleted.
   */
  record SeedBootstrapRequested(ReplicaSpec spec, CompletableFuture<Boolean> done)
      implements LoopEvent {}

  /** Requests that this node take part in bootstrapping a new, empty cluster. */
  record BootstrapRequested(CompletableFuture<Boolean> done) implements LoopEvent {}

  /**
   * Requests a copy of a replica's data, for disaster recovery.
   *
   * @param stateOnly whether to copy only the state machine's checkpoint, without later entries
   * @param stopIfEqualTo null for a temporary copy. Otherwise an earlier copy: if the replica is
   *     unchanged since then, it is copied permanently and deleted, and otherwise the request fails
   */
  record CopyRequested(
      int group,
      boolean stateOnly,
      @Nullable ReplicaCopy stopIfEqualTo,
      CompletableFuture<ReplicaCopy> done)
      implements LoopEvent {}

  /** Resumes opening, copying or deleting a replica after another thread has finished its step. */
  record StepDone(Runnable next) implements LoopEvent {}

  /**
   * Runs a step of a backup request. Exactly one callback is called, and completes the caller's
   * future: {@code run} normally, or {@code refuse} if the node has stopped or is overloaded.
   */
  record BackupRequested(Runnable run, Runnable refuse) implements LoopEvent {}

  /** Delivers the addresses that are registered in the cluster metadata, by node id. */
  record AddressesChanged(Map<Integer, String> registered) implements LoopEvent {}

  /**
   * Requests a graceful shutdown, which transfers leaderships, finishes pending requests and
   * flushes the state machines, but stops waiting at the deadline.
   */
  record DrainRequested(long deadlineNanos, CompletableFuture<Void> done) implements LoopEvent {}
}
