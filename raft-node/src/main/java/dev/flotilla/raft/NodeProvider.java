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
 * The service provider interface that assembles a node for {@link RaftNode}. The node's components
 * depend on this package, so this package loads them through {@link ServiceLoader} to avoid a
 * dependency cycle. The interface is internal: applications must neither call nor implement it.
 */
public interface NodeProvider {
  /**
   * The implementation behind {@link RaftNode}, which documents these methods. The interface is in
   * a public package, which must stay compatible with release 0.2, so methods added since then have
   * defaults.
   */
  interface Node extends NodeHandler {
    CompletableFuture<Integer> leaderOf(int group);

    CompletableFuture<Boolean> openReplica(ReplicaSpec spec);

    /**
     * Bootstraps ("founds") a replica of a group that starts with existing data, as in a restore.
     * That data must have been uploaded to this node.
     */
    default CompletableFuture<Boolean> foundReplica(ReplicaSpec spec) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    /** Returns whether no replica of this node has ever been part of a running group. */
    default boolean isEmpty() {
      return false;
    }

    /** Deletes the replica with the given incarnation, or any replica of the group for 0. */
    CompletableFuture<Boolean> deleteReplica(int group, long incarnation);

    /**
     * Copies a replica's state and, unless {@code stateOnly}, its log, for recovering a group that
     * has lost its majority. The copy stays in the data directory, and replaces the group's
     * previous copy.
     */
    default CompletableFuture<ReplicaCopy> copyReplica(int group, boolean stateOnly) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    /**
     * Makes a copy of a replica that later copies do not replace, and deletes the replica, unless
     * it has changed since {@link #copyReplica} returned {@code expectedCopy}.
     */
    default CompletableFuture<ReplicaCopy> stopReplica(ReplicaCopy expectedCopy) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    /** Returns the groups that have data on this node, whether or not their replicas are open. */
    SortedSet<Integer> storedGroups();

    /** Sets the addresses of the nodes that joined after this node was configured. */
    void setRegisteredAddresses(Map<Integer, String> addresses);

    /**
     * Returns a future that completes once {@link NodeHandler#bootstrap} has created the groups.
     */
    CompletableFuture<Void> bootstrapRequested();

    NodeEvents events();

    NodeMetrics metrics();

    /** Returns the scheduler of background work. The default never holds any back. */
    default NodeBudget budget() {
      return new NodeBudget(() -> 0);
    }

    /**
     * Prepares for shutdown. The future completes when the node may be stopped, or when the timeout
     * expires.
     */
    CompletableFuture<Void> drain(long timeoutMillis);
  }

  /** A started node. {@code stop} stops the threads and closes the files, and is called once. */
  record Running(Node node, Runnable stop) {}

  /** Starts a node with explicit dependencies; see {@link RaftNode#start}. */
  Running start(
      NodeOptions options, NodeEnvironment env, List<ReplicaSpec> replicas, FatalHandler fatal)
      throws IOException;

  /** Starts a node on a real disk and network; see {@link RaftNodeBuilder#start}. */
  Running serve(
      NodeOptions options,
      Path directory,
      List<SimpleGroup> groups,
      boolean bootstrap,
      FatalHandler fatal)
      throws IOException;

  /** A group whose initial members are all nodes of the cluster. */
  record SimpleGroup(int id, Supplier<SimpleStateMachine> stateMachine) {}
}
