package dev.flotilla.raft.transport;

import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.raft.env.NodeLevel;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * The greeting that opens a stream: both ends check cluster, protocol version and node ids. Whether
 * a node still has its disk (H50) is not checked here: each group compares the replica's
 * incarnation in every message.
 *
 * <p>The protocol version is the cluster's level. Two nodes talk if each can speak the version that
 * the other demands. A node that is greeted with a higher version learns that the cluster has
 * reached it, and records that before it receives any entry. A node without data learns the
 * generation in the same way.
 *
 * @param self this node
 * @param incarnation drawn when this node's folder was created
 * @param removed the incarnations of the folders that the cluster has removed, by node; thread-safe
 */
record Handshake(
    int self, long incarnation, String clusterId, NodeLevel level, Map<Integer, Long> removed) {

  private static final Pattern CLUSTER_NAME = Pattern.compile("[A-Za-z0-9._-]{1,63}");

  Handshake(int self, long incarnation, String clusterId) {
    this(self, incarnation, clusterId, NodeLevel.inMemory());
  }

  Handshake(int self, long incarnation, String clusterId, NodeLevel level) {
    this(self, incarnation, clusterId, level, new ConcurrentHashMap<>());
  }

  Hello greeting(int peer) {
    return Hello.newBuilder()
        .setClusterId(clusterId)
        .setNode(self)
        .setIncarnation(incarnation)
        .setProtocolVersion(level.level())
        .setNewestVersion(Levels.NEWEST)
        .setGeneration(level.generation())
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
    if (hello.getProtocolVersion() > Levels.NEWEST || isOutdated(hello)) {
      return Optional.of(
          "node %d speaks protocol version %d, node %d version %d"
              .formatted(hello.getNode(), hello.getProtocolVersion(), self, level.level()));
    }
    if (hello.getToNode() != self) {
      return Optional.of(
          "node %d wanted node %d and reached node %d"
              .formatted(hello.getNode(), hello.getToNode(), self));
    }
    if (hello.getNode() != expected) {
      return Optional.of("node %d answered for node %d".formatted(hello.getNode(), expected));
    }
    // It may have been given up as lost, and still believe in its groups' old members.
    if (Long.valueOf(hello.getIncarnation()).equals(removed.get(expected))) {
      return Optional.of("node %d was removed from the cluster".formatted(expected));
    }
    return Optional.empty();
  }

  /** Whether the peer cannot speak the version that this node demands by now. */
  boolean isOutdated(Hello hello) {
    return Math.max(hello.getProtocolVersion(), hello.getNewestVersion()) < level.level();
  }

  boolean isOfOtherGeneration(Hello hello) {
    return hello.getGeneration() != level.generation();
  }

  String otherGeneration(Hello hello) {
    return ("node %d is of generation %x, node %d of generation %x: the cluster was restored, and"
            + " one of them is from before that")
        .formatted(hello.getNode(), hello.getGeneration(), self, level.generation());
  }

  /** Validates a greeting and records its level. Returns why it is refused, if it is. */
  Optional<String> accept(Hello hello, int expected) {
    Optional<String> error = validationError(hello, expected);
    if (error.isEmpty()) {
      try {
        if (level.generation() == 0) {
          var _ = level.joinGeneration(hello.getGeneration());
        }
        if (isOfOtherGeneration(hello)) {
          return Optional.of(otherGeneration(hello));
        }
        level.raiseLevel(hello.getProtocolVersion());
      } catch (IOException e) {
        return Optional.of("node %d cannot record the cluster's level: %s".formatted(self, e));
      }
    }
    return error;
  }
}
