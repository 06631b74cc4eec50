package dev.flotilla.raft.apply;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.PendingProposals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Work that the loop submits to the applier, done in order within a group. */
public sealed interface ApplierWork {

  /** Work for the open state machine of one group. */
  sealed interface OfGroup extends ApplierWork {
    int group();
  }

  /**
   * Apply committed entries that follow the previous ones.
   *
   * @param proposals the entries that were proposed on this node, ascending
   */
  record Apply(
      int group, List<Entry> entries, List<PendingProposals.Proposal> proposals, long bytes)
      implements OfGroup {}

  /**
   * Answer queries from a state that has applied {@code minIndex}.
   *
   * @param leaseEndNanos the state must be read before this time (H5); {@link Long#MAX_VALUE}
   *     without a lease
   * @param groupMillis the time that expiry times are compared with
   */
  record Query(
      int group,
      List<ClientCall> calls,
      long minIndex,
      long term,
      long leaseEndNanos,
      long groupMillis)
      implements OfGroup {}

  /** Replace the state by the snapshot in this folder. */
  record Install(int group, SnapshotMeta base, String directory) implements OfGroup {}

  record Checkpoint(int group, String staging) implements OfGroup {}

  /** Make the state durable. {@code whole}: all of it, now. */
  record Flush(int group, boolean whole) implements OfGroup {}

  /** Add each replica's state hash and the applied index it belongs to. */
  record Status(NodeStatus.Builder status, CompletableFuture<NodeStatus> answer)
      implements ApplierWork {}

  /** Run a function that leaves the state as it is, between two applies. */
  record Visit<T>(int group, Function<StateMachine, T> visitor, CompletableFuture<T> answer)
      implements OfGroup {

    /** A failure concerns only the caller. A failed disk shows itself at the next apply. */
    void run(StateMachineHandle handle) {
      T result;
      try {
        if (handle.failure != null) {
          throw new IllegalStateException(handle.failure);
        }
        result = visitor.apply(handle.machine);
      } catch (RuntimeException e) {
        answer.completeExceptionally(e);
        return;
      }
      answer.complete(result);
    }
  }

  /** Take over the state machine of a replica that was opened. */
  record Open(StateMachineHandle handle) implements ApplierWork {}

  /**
   * Answer the group's waiting requests and close its state machine, without a flush.
   *
   * @param then runs on the applier's thread, after the group's last event
   */
  record Close(int group, Runnable then) implements OfGroup {}

  /**
   * Flush every state machine before the node stops.
   *
   * @param then runs on any thread, after the last flush
   */
  record Drain(Runnable then) implements ApplierWork {}
}
