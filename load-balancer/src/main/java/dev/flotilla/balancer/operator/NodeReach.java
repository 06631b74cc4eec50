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
 * Finds out whether any node of the cluster answers now. Anybody may ask, so callers share one
 * question, and all nodes are asked only when the one that answered last is silent. Thread-safe.
 */
public final class NodeReach {
  // One silent node must not use up the second that the HAProxy recipe gives a probe.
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

  /** A call on a connection that has failed ends at once, and only starts the reconnection. */
  private CompletableFuture<Boolean> askTwice(List<String> addresses, String cluster) {
    Deadline deadline = Deadline.after(ALL_NODES_MILLIS, TimeUnit.MILLISECONDS);
    return ask(addresses, cluster, deadline)
        .thenCompose(answers ->
            answers || deadline.isExpired()
                ? CompletableFuture.completedFuture(answers)
                : YES.thenComposeAsync(_ -> ask(addresses, cluster, deadline), afterReconnecting));
  }

  /** Completes with the first answer, or when all calls have failed. */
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

  /** A node of another cluster may have taken over an address, and would refuse every request. */
  private static boolean isOf(String cluster, NodeAnswer answer) {
    return answer instanceof NodeAnswer.Answered(NodeStatus status)
        && (status.getCluster().isEmpty() || status.getCluster().equals(cluster));
  }
}
