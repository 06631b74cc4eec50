package dev.flotilla.server.node;

import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.net.Network;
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
 * Finds out from other nodes whether the cluster has removed this one. Following {@code meta} is
 * not enough: nodes that were given up as lost may be a majority of its old members, and of other
 * groups, and would serve the old data.
 *
 * @param incarnation of the node's folder
 */
record RemovalCheck(String cluster, int node, long incarnation) {
  /** A node that is down or hangs delays the start by this much at most. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_ASKED = 16;

  /** The incarnations of the removed nodes' folders, by node. */
  static Map<Integer, Long> removedIn(ClusterState state) {
    return state.nodes().values().stream()
        .filter(node -> node.getState() == NodeState.NODE_STATE_REMOVED)
        .collect(Collectors.toMap(NodeSpec::getId, NodeSpec::getIncarnation));
  }

  boolean isRemovedIn(ClusterLayout answer) {
    return answer.getClusterId().equals(cluster)
        && answer.getNodesList().stream()
            .anyMatch(known ->
                known.getId() == node
                    && known.getRemoved()
                    && known.getRemovedIncarnation() == incarnation);
  }

  /**
   * Asks other nodes, and waits a moment for them.
   *
   * @return completes, now or later, if one says that this node is removed
   */
  CompletableFuture<Boolean> ask(Collection<String> addresses, Network network) {
    List<String> all = List.copyOf(addresses);
    int count = Math.min(all.size(), MAX_ASKED);
    CompletableFuture<Boolean> removed = new CompletableFuture<>();
    CompletableFuture<?>[] answers =
        IntStream.range(0, count)
            // Spread over the list, because nodes that were lost together are neighbours in it.
            .mapToObj(i -> CompletableFuture.completedFuture(all.get(i * all.size() / count)))
            .map(next -> next.thenCompose(at -> LayoutRefresh.layoutOf(at, network, TIMEOUT)))
            .map(
                answer -> answer.thenApply(layout -> isRemovedIn(layout) && removed.complete(true)))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.anyOf(removed, CompletableFuture.allOf(answers))
        .exceptionally(_ -> false)
        .completeOnTimeout(false, PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    return removed;
  }
}
