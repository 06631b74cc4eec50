package dev.flotilla.raft;

import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.task.NodeBudget;
import dev.flotilla.raft.fsm.SimpleStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Puts a node together for {@link RaftNode}. The parts of a node use the types of this package, so
 * this package finds them through {@link ServiceLoader} and does not depend on them. Internal:
 * programs neither call nor implement it.
 */
public interface NodeProvider {
  /**
   * What {@link RaftNode} needs of a node; it describes the methods. Those that came after release
   * 0.2 have defaults, because the interface is in a public package.
   */
  interface Node extends NodeHandler {
    CompletableFuture<Integer> leaderOf(int group);

    CompletableFuture<Boolean> openReplica(ReplicaSpec spec);

    default CompletableFuture<Boolean> foundReplica(ReplicaSpec spec) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    default boolean isEmpty() {
      return false;
    }

    CompletableFuture<Boolean> deleteReplica(int group, long incarnation);

    default CompletableFuture<ReplicaCopy> copyReplica(int group, boolean stateOnly) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    default CompletableFuture<ReplicaCopy> stopReplica(ReplicaCopy read) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    SortedSet<Integer> storedGroups();

    void setRegisteredAddresses(Map<Integer, String> addresses);

    CompletableFuture<Void> bootstrapRequested();

    NodeEvents events();

    NodeMetrics metrics();

    /** By default background work never waits. */
    default NodeBudget budget() {
      return new NodeBudget(() -> 0, () -> 0);
    }

    /** Completes when the node may be stopped, at the latest after the timeout. */
    CompletableFuture<Void> drain(long timeoutMillis);
  }

  /**
   * @param stop ends the threads and closes the files; called once
   */
  record Running(Node node, Runnable stop) {}

  /** See {@link RaftNode#start}. */
  Running start(
      NodeOptions options, NodeEnvironment env, List<ReplicaSpec> replicas, FatalHandler fatal)
      throws IOException;

  /** See {@link RaftNodeBuilder#start}. */
  Running serve(
      NodeOptions options,
      Path directory,
      List<SimpleGroup> groups,
      boolean bootstrap,
      FatalHandler fatal)
      throws IOException;

  /** A group whose first members are all nodes of the cluster. */
  record SimpleGroup(int id, Supplier<SimpleStateMachine> stateMachine) {}
}
