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
 * Admin requests, leader lookups and peer disconnects. Raft messages and client requests arrive
 * separately.
 */
sealed interface LoopEvent {

  record PeerDisconnected(int node) implements LoopEvent {}

  /**
   * @param groups the replicas to include; null for all
   */
  record StatusRequested(
      @Nullable Set<Integer> groups, boolean stateHash, CompletableFuture<NodeStatus> answer)
      implements LoopEvent {}

  /** Completed with the group's leader as soon as it is known. */
  record LeaderRequested(int group, CompletableFuture<Integer> answer) implements LoopEvent {}

  record TransferRequested(
      TransferLeadershipRequest request, CompletableFuture<TransferLeadershipReply> answer)
      implements LoopEvent {}

  record ChangeRequested(ChangeMembersRequest request, MemberChangeListener listener)
      implements LoopEvent {}

  record OpenRequested(ReplicaSpec spec, CompletableFuture<Boolean> done) implements LoopEvent {}

  /**
   * @param incarnation of the replica to delete; 0 for whichever the node has
   */
  record DeleteRequested(int group, long incarnation, CompletableFuture<Boolean> done)
      implements LoopEvent {}

  record FoundRequested(ReplicaSpec spec, CompletableFuture<Boolean> done) implements LoopEvent {}

  record BootstrapRequested(CompletableFuture<Boolean> done) implements LoopEvent {}

  /**
   * @param stopIfEqualTo an earlier copy. If the replica still equals it, the new copy is kept and
   *     the replica deleted
   */
  record CopyRequested(
      int group,
      boolean stateOnly,
      @Nullable ReplicaCopy stopIfEqualTo,
      CompletableFuture<ReplicaCopy> done)
      implements LoopEvent {}

  /** Another thread has done its step of opening or deleting a replica. */
  record StepDone(Runnable next) implements LoopEvent {}

  /** A step of {@link NodeBackup}. Exactly one of the two completes its answer. */
  record BackupRequested(Runnable run, Runnable refuse) implements LoopEvent {}

  record AddressesChanged(Map<Integer, String> registered) implements LoopEvent {}

  /** Transfer leaderships, finish pending requests, flush; stop waiting at the deadline. */
  record DrainRequested(long deadlineNanos, CompletableFuture<Void> done) implements LoopEvent {}
}
