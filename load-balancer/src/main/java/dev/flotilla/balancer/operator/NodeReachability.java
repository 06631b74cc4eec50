package dev.flotilla.balancer.operator;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether any node of the cluster is currently reachable, for a health probe. The probe
 * needs no authentication, so its cost is limited: concurrent callers share one check, and all
 * nodes are contacted only if the node that responded last is unresponsive. Thread-safe.
 */
public final class NodeReachability {
  // One unresponsive node must not use up the one second after which a proxy's health check times
  // out, as in the manual's HAProxy example.
  private static final long ONE_NODE_MILLIS = 300;
  private static final long ALL_NODES_MILLIS = 1_500;

  private static final long RECONNECT_MILLIS = 250;
  private static final CompletableFuture<Boolean> REACHABLE =
      CompletableFuture.completedFuture(true);

  private final ClusterAdmin admin;

  private final Supplier<Layout> layout;

  private final Executor retryExecutor;
  private volatile @Nullable String lastResponder;

  // Guarded by this.
  private CompletableFuture<Boolean> currentCheck = CompletableFuture.completedFuture(false);

  public NodeReachability(ClusterAdmin admin, Supplier<Layout> layout) {
    this(admin, layout, CompletableFuture.delayedExecutor(RECONNECT_MILLIS, TimeUnit.MILLISECONDS));
  }

  NodeReachability(ClusterAdmin admin, Supplier<Layout> layout, Executor retryExecutor) {
    this.retryExecutor = retryExecutor;
    this.admin = admin;
    this.layout = layout;
  }

  synchronized CompletableFuture<Boolean> isAnyReachable() {
    if (currentCheck.isDone()) {
      Layout current = layout.get();
      List<String> all =
          current.groups().stream()
              .flatMap(group -> group.members().stream())
              .map(GroupView.Member::address)
              .distinct()
              .toList();
      List<String> last = all.stream().filter(address -> address.equals(lastResponder)).toList();
      currentCheck =
          probe(last, current.clusterId(), Deadline.after(ONE_NODE_MILLIS, TimeUnit.MILLISECONDS))
              .thenCompose(
                  reachable -> reachable ? REACHABLE : probeWithRetry(all, current.clusterId()));
    }
    return currentCheck;
  }

  /**
   * Probes the nodes, and retries once after a short delay. A call on a failed connection fails
   * immediately, and only triggers the reconnection.
   */
  private CompletableFuture<Boolean> probeWithRetry(List<String> addresses, String cluster) {
    Deadline deadline = Deadline.after(ALL_NODES_MILLIS, TimeUnit.MILLISECONDS);
    return probe(addresses, cluster, deadline)
        .thenCompose(reachable ->
            reachable || deadline.isExpired()
                ? CompletableFuture.completedFuture(reachable)
                : REACHABLE.thenComposeAsync(
                    _ -> probe(addresses, cluster, deadline), retryExecutor));
  }

  /** Probes the nodes concurrently. Yields true on the first response, or false if all fail. */
  private CompletableFuture<Boolean> probe(
      List<String> addresses, String cluster, Deadline deadline) {
    CompletableFuture<Boolean> any = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        addresses.stream()
            .map(address ->
                admin
                    .status(address, StatusRequest.getDefaultInstance(), deadline)
                    .thenAccept(answer -> {
                      if (isFromCluster(cluster, answer) && any.complete(true)) {
                        lastResponder = address;
                      }
                    }))
            .toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(calls).whenComplete((_, _) -> any.complete(false));
    return any;
  }

  /**
   * Returns whether a node of this cluster responded. A node of another cluster may have taken over
   * the address, and would reject every request.
   */
  private static boolean isFromCluster(String cluster, NodeAnswer answer) {
    return answer instanceof NodeAnswer.Answered(NodeStatus status)
        && (status.getCluster().isEmpty() || status.getCluster().equals(cluster));
  }
}
