package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.Deadline;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Client of the nodes' admin services. A node's address is the {@code host:port} of its gRPC
 * server. Methods never block. Futures complete by the deadline, and normally unless a method says
 * otherwise.
 */
public interface ClusterAdmin {

  CompletableFuture<NodeAnswer> status(String address, StatusRequest request, Deadline deadline);

  /**
   * Transfers leadership of one group, or of all groups the node leads.
   *
   * @return empty when the node did not answer in time; the transfer may still happen
   */
  CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
      String address, TransferLeadershipRequest request, Deadline deadline);

  /**
   * Changes a group's members; the node must be the group's leader.
   *
   * @param onStep called with every step but the last
   * @return the last step; empty when the connection broke before the first, or on timeout. Fails
   *     with {@link IllegalArgumentException} when the node rejects the request as invalid.
   */
  CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      String address,
      ChangeMembersRequest request,
      Deadline deadline,
      Consumer<ChangeMembersProgress> onStep);

  /** Closes connections to all other nodes. */
  void retainOnly(Collection<String> addresses);
}
