package dev.flotilla.raft;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Passes administrative commands to a node, and records each command's caller and outcome in the
 * node's audit events.
 */
public final class AdminAudit {
  private AdminAudit() {}

  /** Transfers leadership, and audits the outcome with the caller's address. */
  public static CompletableFuture<TransferLeadershipReply> transfer(
      NodeHandler node, String caller, TransferLeadershipRequest request) {
    String command =
        "transfer "
            + (request.getGroup() == 0 ? "every leadership" : "group " + request.getGroup())
            + (request.getTarget() == 0 ? "" : " to node " + request.getTarget());
    return node.transferLeadership(request)
        .whenComplete((reply, failure) ->
            node.audit(caller, command, reply == null ? String.valueOf(failure) : result(reply)));
  }

  private static String result(TransferLeadershipReply reply) {
    return reply.getTransfersCount() == 0
        ? "this node leads no such group"
        : reply.getTransfersList().stream()
            .map(transfer ->
                "group %d: %s, led by node %d"
                    .formatted(transfer.getGroup(), transfer.getMessage(), transfer.getLeader()))
            .collect(Collectors.joining("; "));
  }

  /** Changes a group's membership, and audits the outcome with the caller's address. */
  public static void change(
      NodeHandler node,
      String caller,
      ChangeMembersRequest request,
      MemberChangeListener listener) {
    node.changeMembers(
        request,
        progress -> {
          if (MemberChangeListener.isEnd(progress)) {
            String command = "change the members of group " + request.getGroup();
            node.audit(caller, command, progress.getMessage());
          }
          listener.progress(progress);
        });
  }
}
