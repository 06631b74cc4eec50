package dev.flotilla.raft.transport;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.MemberChangeListener;
import dev.flotilla.raft.NodeHandler;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A stub node for transport tests. Calls fail or never complete unless a test overrides them. */
interface PassiveNode extends NodeHandler {
  @Override
  default void submit(ClientChannel channel, RequestBatch batch) {
    throw new AssertionError("not asked for here");
  }

  @Override
  default CompletableFuture<NodeStatus> statusOf(Set<Integer> groups) {
    return status(false);
  }

  @Override
  default CompletableFuture<NodeStatus> status(boolean stateHash) {
    return new CompletableFuture<>();
  }

  @Override
  default CompletableFuture<TransferLeadershipReply> transferLeadership(
      TransferLeadershipRequest request) {
    return new CompletableFuture<>();
  }

  @Override
  default void changeMembers(ChangeMembersRequest request, MemberChangeListener listener) {
    throw new AssertionError("not asked for here");
  }
}
