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
public final class NodeReach {
  // One unresponsive node must not use up the one-second probe timeout of the documented HAProxy
  // configuration.
  private static final long ONE_NODE_MILLIS = 300;
  private static final long ALL_NODES_MILLIS = 1_500;

  private static final long RECONNECT_MILLIS = 250;
  private static final CompletableFuture<Boolean> YES = CompletableFuture.completedFuture(true);

  private final ClusterAdmin admin;
  private final Supplier<Layout> layout;
  private final Executor afterReconnecting;
  private volatile @Nullable String answeredLast;

  // Guarded by this.
  private CompletableFuture<Boolean> question = CompletableFuture.completedFuture(false);

  public NodeReach(ClusterAdmin admin, Supplier<Layout> layout) {
    this(admin, layout, CompletableFuture.delayedExecutor(RECONNECT_MILLIS, TimeUnit.MILLISECONDS));
  }

  NodeReach(ClusterAdmin admin, Supplier<Layout> layout, Executor afterReconnecting) {
    this.afterReconnecting = afterReconnecting;
    this.admin = admin;
    this.layout = layout;
  }

  synchronized CompletableFuture<Boolean> anyAnswers() {
    if (question.isDone()) {
      Layout now = layout.get();
      List<String> all =
          now.groups().stream()
              .flatMap(group -> group.members().stream())
              .map(GroupView.Member::address)
              .distinct()
              .toList();
      List<String> last = all.stream().filter(address -> address.equals(answeredLast)).toList();
      question =
          ask(last, now.clusterId(), Deadline.after(ONE_NODE_MILLIS, TimeUnit.MILLISECONDS))
              .thenCompose(answers -> answers ? YES : askTwice(all, now.clusterId()));
    }
    return question;
  }

  /**
   * Probes the nodes, and retries once after a short delay. A call on a failed connection fails
   * immediately, and only triggers the reconnection.
   */
  private CompletableFuture<Boolean> askTwice(List<String> addresses, String cluster) {
    Deadline deadline = Deadline.after(ALL_NODES_MILLIS, TimeUnit.MILLISECONDS);
    return ask(addresses, cluster, deadline)
        .thenCompose(answers ->
            answers || deadline.isExpired()
                ? CompletableFuture.completedFuture(answers)
                : YES.thenComposeAsync(_ -> ask(addresses, cluster, deadline), afterReconnecting));
  }

  /**
   * Probes the nodes concurrently. The future completes with true on the first response, or with
   * false when all calls have failed.
   */
  private CompletableFuture<Boolean> ask(
      List<String> addresses, String cluster, Deadline deadline) {
    CompletableFuture<Boolean> any = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        addresses.stream()
            .map(address ->
                admin
                    .status(address, StatusRequest.getDefaultInstance(), deadline)
                    .thenAccept(answer -> {
                      if (isOf(cluster, answer) && any.complete(true)) {
                        answeredLast = address;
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
  private static boolean isOf(String cluster, NodeAnswer answer) {
    return answer instanceof NodeAnswer.Answered(NodeStatus status)
        && (status.getCluster().isEmpty() || status.getCluster().equals(cluster));
  }
}
