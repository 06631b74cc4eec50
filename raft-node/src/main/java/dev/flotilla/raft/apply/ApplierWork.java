package dev.flotilla.raft.apply;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.PendingProposals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A task that the event loop submits to the {@link Applier}. A group's tasks run in order. */
public sealed interface ApplierWork {

  /** A task for the open state machine of one group. */
  sealed interface GroupWork extends ApplierWork {
    int group();
  }

  /** Applies the next committed entries. The proposals are this node's, in index order. */
  record Apply(
      int group, List<Entry> entries, List<PendingProposals.Proposal> proposals, long bytes)
      implements GroupWork {}

  /**
   * Answers queries from a state that has applied {@code minIndex}.
   *
   * @param leaseEndNanos the end of the leader's read lease, before which the state must be read
   *     (hazard H5), or {@link Long#MAX_VALUE} if the queries do not rely on a lease
   */
  record Query(
      int group,
      List<ClientCall> calls,
      long minIndex,
      long term,
      long leaseEndNanos,
      QueryTime time)
      implements GroupWork {
    Query withCalls(List<ClientCall> others) {
      return new Query(group, others, minIndex, term, leaseEndNanos, time);
    }
  }

  /** Starts loading what the entries will read, which need not be committed. */
  record Prefetch(int group, List<Entry> entries) implements GroupWork {}

  /** Replaces the state with the snapshot in {@code directory}, at the position {@code meta}. */
  record Install(int group, SnapshotMeta meta, String directory) implements GroupWork {}

  /** Writes a checkpoint of the state into the directory {@code staging}. */
  record Checkpoint(int group, String staging) implements GroupWork {}

  /**
   * Starts to make the state durable. A {@code forced} flush also waits for that if the group is
   * idle. A busy group's clients must not wait, so its next flush reports the result, unless disk
   * space is so short that the flush is {@code urgent}.
   */
  record Flush(int group, boolean forced, boolean urgent) implements GroupWork {}

  /** Adds each replica's state hash and the corresponding applied index to a status message. */
  record Status(NodeStatus.Builder status, CompletableFuture<NodeStatus> future)
      implements ApplierWork {}

  /** Runs a read-only function on the state machine, between two batches of entries. */
  record Inspect<T>(int group, Function<StateMachine, T> visitor, CompletableFuture<T> future)
      implements GroupWork {

    /**
     * Runs the function. An exception fails only this task's future, because the next apply detects
     * a failed disk anyway.
     */
    void run(StateMachineHandle handle) {
      T result;
      try {
        if (handle.failure != null) {
          throw new IllegalStateException(handle.failure);
        }
        result = visitor.apply(handle.machine);
      } catch (RuntimeException e) {
        future.completeExceptionally(e);
        return;
      }
      future.complete(result);
    }
  }

  /** Hands the state machine of a newly opened replica to the applier. */
  record Open(StateMachineHandle handle) implements ApplierWork {}

  /**
   * Fails the group's waiting requests and closes its state machine, without a flush. {@code then}
   * runs on the applier's thread, after its last report on this group to the event loop.
   */
  record Close(int group, Runnable then) implements GroupWork {}

  /** Flushes every state machine before the node stops, and runs {@code then} on any thread. */
  record Drain(Runnable then) implements ApplierWork {}
}
