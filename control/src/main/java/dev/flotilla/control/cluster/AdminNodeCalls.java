package dev.flotilla.control.cluster;

import dev.flotilla.control.NodeCalls;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.Deadline;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sends the control plane's status requests and membership changes to the nodes. */
public final class AdminNodeCalls implements NodeCalls {
  private static final long STATUS_TIMEOUT_SECONDS = 2;

  /** The margin by which a membership change's RPC deadline exceeds its catch-up timeout. */
  private static final long CHANGE_MARGIN_MILLIS = TimeUnit.MINUTES.toMillis(10);

  private final ClusterAdmin admin;

  public AdminNodeCalls(ClusterAdmin admin) {
    this.admin = admin;
  }

  @Override
  public CompletableFuture<Optional<NodeStatus>> status(int node, String address) {
    Deadline deadline = Deadline.after(STATUS_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return admin
        .status(address, StatusRequest.getDefaultInstance(), deadline)
        .thenApply(answer ->
            answer instanceof NodeAnswer.Answered(NodeStatus status) && status.getNode() == node
                ? Optional.of(status)
                : Optional.empty());
  }

  @Override
  public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      int node, String address, ChangeMembersRequest request) {
    long millis = request.getTimeoutMillis() + CHANGE_MARGIN_MILLIS;
    return admin
        .changeMembers(address, request, Deadline.after(millis, TimeUnit.MILLISECONDS), _ -> {})
        .exceptionally(_ -> Optional.empty());
  }
}
