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
 * A client of the nodes' admin services. A node's address is the {@code host:port} of its gRPC
 * server. Methods never block. Futures complete by the deadline, and never exceptionally unless a
 * method says otherwise.
 */
public interface ClusterAdmin {

  CompletableFuture<NodeAnswer> status(String address, StatusRequest request, Deadline deadline);

  /**
   * Transfers leadership of one group, or of all groups the node leads. The result is empty when
   * the node did not answer in time; the transfer may still happen.
   */
  CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
      String address, TransferLeadershipRequest request, Deadline deadline);

  /**
   * Changes a group's membership. The node must be the group's leader.
   *
   * @param onStep receives every progress message except the last
   * @return the last progress message, or empty on timeout or if the connection broke before the
   *     first message. The future fails with {@link IllegalArgumentException} if the node rejects
   *     the request as invalid.
   */
  CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      String address,
      ChangeMembersRequest request,
      Deadline deadline,
      Consumer<ChangeMembersProgress> onStep);

  /** Closes the connections to all addresses except the given ones. */
  void retainOnly(Collection<String> addresses);
}
