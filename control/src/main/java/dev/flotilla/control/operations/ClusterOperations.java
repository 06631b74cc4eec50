package dev.flotilla.control.operations;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.level.Levels;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Lists, adds and removes groups and nodes. A change returns once the wanted state is stored;
 * {@link #overview} shows its progress. Every change may be repeated. Futures fail with {@link
 * RefusedChange}, or with {@link MetaException} when {@code meta} does not answer. Thread-safe.
 */
public final class ClusterOperations {
  /** A change is decided again when another one came between. Nodes register in crowds. */
  private static final int MAX_ATTEMPTS = 32;

  private final StateStore store;
  private final NodeCalls nodes;
  private final LongSupplier wallMillis;

  public ClusterOperations(StateStore store, NodeCalls nodes, LongSupplier wallMillis) {
    this.store = store;
    this.nodes = nodes;
    this.wallMillis = wallMillis;
  }

  public CompletableFuture<Overview> overview() {
    return store
        .read()
        .thenCompose(state ->
            NodeReports.ask(state, nodes)
                .thenApply(reports -> Overview.of(state, reports, wallMillis.getAsLong())));
  }

  /** Adds a group, or keeps one that is being removed. */
  public CompletableFuture<ChangeResult> addGroup(NewGroup group, ChangeOptions options) {
    return changeGroups(options, changes -> changes.add(group));
  }

  /**
   * @param deleteData allows it for a group of the kind {@code mvcc}, whose keys cannot move
   */
  public CompletableFuture<ChangeResult> removeGroup(
      String name, boolean deleteData, ChangeOptions options) {
    return changeGroups(options, changes -> changes.remove(name, deleteData));
  }

  public CompletableFuture<ChangeResult> setWeight(String name, int weight, ChangeOptions options) {
    return changeGroups(options, changes -> changes.weigh(name, weight));
  }

  /** Moves the node's replicas to others, and then removes it. */
  public CompletableFuture<ChangeResult> removeNode(String name, ChangeOptions options) {
    return change(options, (state, reports) -> new NodeChanges(state).remove(name, reports));
  }

  /** Keeps a node that is being removed. */
  public CompletableFuture<ChangeResult> resumeNode(String name, ChangeOptions options) {
    return change(options, (state, _) -> new NodeChanges(state).resume(name));
  }

  /** Records a node that has started. Writes nothing when it is recorded so already. */
  public CompletableFuture<Void> register(NodeSpec node) {
    return attempt(
            1,
            false,
            state ->
                CompletableFuture.completedFuture(
                    new Decision(new NodeChanges(state).register(node), "", 0, 0, List.of())))
        .thenAccept(_ -> {});
  }

  private CompletableFuture<ChangeResult> changeGroups(
      ChangeOptions options, Function<GroupChanges, Decision> decide) {
    return change(
        options,
        (state, reports) ->
            decide.apply(new GroupChanges(state, reports, options, wallMillis.getAsLong())));
  }

  private CompletableFuture<ChangeResult> change(
      ChangeOptions options, BiFunction<ClusterState, NodeReports, Decision> decide) {
    return attempt(
        1,
        options.dryRun(),
        state -> NodeReports.ask(state, nodes).thenApply(reports -> decide.apply(state, reports)));
  }

  private CompletableFuture<ChangeResult> attempt(
      int number, boolean dryRun, Function<ClusterState, CompletableFuture<Decision>> decide) {
    return store
        .read()
        .thenCompose(state -> decide.apply(requireLevel(state)))
        .thenCompose(decision -> {
          if (dryRun || decision.change().isEmpty()) {
            return CompletableFuture.completedFuture(decision.result(dryRun));
          }
          return store
              .commit(decision.change())
              .thenCompose(revision -> {
                if (revision.isPresent()) {
                  return CompletableFuture.completedFuture(decision.result(false));
                }
                if (number == MAX_ATTEMPTS) {
                  throw new MetaException(false, "other changes keep coming between; try again");
                }
                return attempt(number + 1, false, decide);
              });
        });
  }

  private static ClusterState requireLevel(ClusterState state) {
    if (state.level() < Levels.V0_2) {
      throw RefusedChange.conflict(
          "The cluster can still go back to 0.1, which cannot follow this change. Once all"
              + " processes are upgraded, run flotilla upgrade finalize.");
    }
    return state;
  }
}
