package dev.flotilla.raft.transport;

import dev.flotilla.proto.raft.v1.Hello;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The greeting that opens a stream: both ends check cluster, protocol version and node ids. Whether
 * a node still has its disk (H50) is not checked here: each group compares the replica's
 * incarnation in every message.
 *
 * @param self this node
 * @param incarnation drawn when this node's folder was created
 */
record Handshake(int self, long incarnation, String clusterId) {

  /** Both ends of a stream must speak the same version. */
  static final int PROTOCOL_VERSION = 2;

  private static final Pattern CLUSTER_NAME = Pattern.compile("[A-Za-z0-9._-]{1,63}");

  Hello greeting(int peer) {
    return Hello.newBuilder()
        .setClusterId(clusterId)
        .setNode(self)
        .setIncarnation(incarnation)
        .setProtocolVersion(PROTOCOL_VERSION)
        .setToNode(peer)
        .build();
  }

  /** Sanitizes an untrusted cluster name for logs and error messages. */
  private static String clusterNamed(String name) {
    return CLUSTER_NAME.matcher(name).matches() ? "cluster '" + name + "'" : "no cluster";
  }

  /**
   * Why a greeting is refused; empty when it is accepted.
   *
   * @param expected the node that must be at the other end
   */
  Optional<String> validationError(Hello hello, int expected) {
    if (!hello.getClusterId().equals(clusterId)) {
      return Optional.of(
          "node %d belongs to %s, node %d to cluster '%s'"
              .formatted(hello.getNode(), clusterNamed(hello.getClusterId()), self, clusterId));
    }
    if (hello.getProtocolVersion() != PROTOCOL_VERSION) {
      return Optional.of(
          "node %d speaks protocol version %d, node %d version %d"
              .formatted(hello.getNode(), hello.getProtocolVersion(), self, PROTOCOL_VERSION));
    }
    if (hello.getToNode() != self) {
      return Optional.of(
          "node %d wanted node %d and reached node %d"
              .formatted(hello.getNode(), hello.getToNode(), self));
    }
    if (hello.getNode() != expected) {
      return Optional.of("node %d answered for node %d".formatted(hello.getNode(), expected));
    }
    return Optional.empty();
  }
}
