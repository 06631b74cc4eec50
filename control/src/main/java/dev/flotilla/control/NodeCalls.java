package dev.flotilla.control;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The control plane's RPCs to individual nodes. Every future completes in bounded time, and is
 * empty when the node did not answer.
 */
public interface NodeCalls {
  CompletableFuture<Optional<NodeStatus>> status(int node, String address);

  /** Changes the members of a group that the node leads, and returns the last progress report. */
  CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      int node, String address, ChangeMembersRequest request);
}
