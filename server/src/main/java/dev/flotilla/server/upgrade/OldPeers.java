package dev.flotilla.server.upgrade;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a node out of a running cluster that is below {@link Levels#MINIMUM}. The node's handshake
 * would raise the level of some peers, which then could not go back, and lock out the others.
 */
final class OldPeers {
  /** Allows for a JVM that has just started on a busy machine. */
  private static final long TIMEOUT_SECONDS = 5;

  private OldPeers() {}

  /** Asks the other nodes. One that does not answer counts as stopped. */
  static void requireNone(ClusterConfig config, ClusterConfig.Node self, Network network) {
    try (GrpcClusterAdmin admin = new GrpcClusterAdmin(network)) {
      Deadline deadline = Deadline.after(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      List<CompletableFuture<NodeAnswer>> answers =
          CurrentLayout.lastKnown(config, List.of(self)).config().nodes().stream()
              .filter(node -> node.id() != self.id())
              .map(node ->
                  admin.status(node.grpcAddress(), StatusRequest.getDefaultInstance(), deadline))
              .toList();
      for (CompletableFuture<NodeAnswer> answer : answers) {
        if (answer.join() instanceof NodeAnswer.Answered(NodeStatus peer)
            && isOld(peer, config.clusterId())) {
          throw refusal(self, peer);
        }
      }
    }
  }

  /**
   * A node that has never been in a running group has not learned the level yet, and serves
   * nothing. The oldest nodes do not report their cluster.
   */
  static boolean isOld(NodeStatus peer, String cluster) {
    return peer.getLevel() < Levels.MINIMUM
        && (peer.getCluster().isEmpty() || peer.getCluster().equals(cluster))
        && peer.getReplicasList().stream().anyMatch(replica -> replica.getTerm() > 0);
  }

  private static ServerException refusal(ClusterConfig.Node self, NodeStatus peer) {
    return new ServerException(
        ServerException.Reason.CONFIGURATION,
        "%s does not start: %s serves at level %d, and this release needs level %d."
            .formatted(
                self.name(),
                peer.getName(),
                Math.max(Levels.FIRST, peer.getLevel()),
                Levels.MINIMUM),
        ("Nothing was changed. Upgrade the cluster to release %s and run its flotilla upgrade finalize,"
                + " or stop all nodes and start them with this release.")
            .formatted(Levels.release(Levels.MINIMUM)));
  }
}
