package dev.flotilla.server.node;

import dev.flotilla.common.net.Network;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Queries other nodes to find out whether the cluster has removed this node. Watching the metadata
 * group is not enough. Several nodes that were removed as permanently lost may come back together,
 * and form a majority of a group's old membership. Their outdated copy of the metadata group would
 * not show the removal, and their copies of other groups would serve stale data.
 */
record RemovalCheck(String cluster, int node, long incarnation) {
  /** The longest time by which an unresponsive node can delay this node's startup. */
  private static final Duration MAX_STARTUP_WAIT = Duration.ofSeconds(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_QUERIED_NODES = 16;

  /** Returns the incarnations of the removed nodes, by node id. */
  static Map<Integer, Long> removedIncarnations(ClusterState state) {
    return state.nodes().values().stream()
        .filter(node -> node.getState() == NodeState.NODE_STATE_REMOVED)
        .collect(Collectors.toMap(NodeSpec::getId, NodeSpec::getIncarnation));
  }

  /** Returns whether a peer's layout lists this incarnation as removed. */
  boolean isRemovedIn(ClusterLayout response) {
    return response.getClusterId().equals(cluster)
        && response.getNodesList().stream()
            .anyMatch(known ->
                known.getId() == node
                    && known.getRemoved()
                    && known.getRemovedIncarnation() == incarnation);
  }

  /**
   * Queries other nodes, and blocks for at most {@link #MAX_STARTUP_WAIT} while they respond. The
   * future completes, possibly after this method returns, only if a node reports the removal.
   */
  CompletableFuture<Boolean> queryPeers(Collection<String> addresses, Network network) {
    List<String> all = List.copyOf(addresses);
    int count = Math.min(all.size(), MAX_QUERIED_NODES);
    CompletableFuture<Boolean> removed = new CompletableFuture<>();
    CompletableFuture<?>[] responses =
        IntStream.range(0, count)
            // Spread the queries over the whole list. Nodes that were lost together with this one
            // do not know of the removal, and tend to be adjacent in the list.
            .mapToObj(i -> CompletableFuture.completedFuture(all.get(i * all.size() / count)))
            .map(next ->
                next.thenCompose(address -> LayoutRefresh.fetchLayout(address, network, TIMEOUT)))
            .map(response ->
                response.thenApply(layout -> isRemovedIn(layout) && removed.complete(true)))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.anyOf(removed, CompletableFuture.allOf(responses))
        .exceptionally(_ -> false)
        .completeOnTimeout(false, MAX_STARTUP_WAIT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    return removed;
  }
}
