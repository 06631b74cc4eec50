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

/** The control plane's calls, sent to the nodes' admin services. */
public final class AdminNodeCalls implements NodeCalls {
  private static final long STATUS_SECONDS = 2;

  /** A new member receives the group's whole state within this time, or the call is repeated. */
  private static final long CHANGE_MINUTES = 60;

  private final ClusterAdmin admin;

  public AdminNodeCalls(ClusterAdmin admin) {
    this.admin = admin;
  }

  @Override
  public CompletableFuture<Optional<NodeStatus>> status(int node, String address) {
    Deadline deadline = Deadline.after(STATUS_SECONDS, TimeUnit.SECONDS);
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
    return admin
        .changeMembers(address, request, Deadline.after(CHANGE_MINUTES, TimeUnit.MINUTES), _ -> {})
        .exceptionally(_ -> Optional.empty());
  }
}
