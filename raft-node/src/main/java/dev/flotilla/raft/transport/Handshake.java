package dev.flotilla.raft.transport;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.raft.env.NodeLevel;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * The handshake that opens a stream between two nodes. Each side sends a {@link Hello} and checks
 * the other's cluster, protocol version and node ids. A node that has lost its disk passes these
 * checks; detecting that is left to the Raft groups (hazard H50 in docs/internals/hazards.md).
 *
 * <p>The protocol version is the feature level. Two nodes connect if each supports (up to {@code
 * newestVersion}) the version that the other requires ({@code protocolVersion}). A node that
 * receives a higher version learns that the cluster has reached it, and records that before it
 * receives any entry. A node without data adopts the generation in the same way.
 *
 * @param removed a thread-safe map with the incarnations of the removed nodes, by node id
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

  Hello newHello(int peer) {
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
  private static String describeCluster(String name) {
    return CLUSTER_NAME.matcher(name).matches() ? "cluster '" + name + "'" : "no cluster";
  }

  /** Returns why a hello from the {@code expected} node is refused, or empty if it is not. */
  Optional<String> validationError(Hello hello, int expected) {
    if (!hello.getClusterId().equals(clusterId)) {
      return Optional.of(
          "node %d belongs to %s, node %d to cluster '%s'"
              .formatted(hello.getNode(), describeCluster(hello.getClusterId()), self, clusterId));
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
    // A removed node may still be running, and act on its groups' old memberships.
    if (Long.valueOf(hello.getIncarnation()).equals(removed.get(expected))) {
      return Optional.of("node %d was removed from the cluster".formatted(expected));
    }
    return Optional.empty();
  }

  /** Returns whether the peer does not support the version that this node currently requires. */
  boolean isOutdated(Hello hello) {
    return Math.max(hello.getProtocolVersion(), hello.getNewestVersion()) < level.level();
  }

  boolean hasOtherGeneration(Hello hello) {
    return hello.getGeneration() != level.generation();
  }

  String generationError(Hello hello) {
    return ("node %d is of generation %x, node %d of generation %x: the cluster was restored, and"
            + " one of them is from before that")
        .formatted(hello.getNode(), hello.getGeneration(), self, level.generation());
  }

  /** Validates a hello and records its feature level. Returns why it is refused, or empty. */
  Optional<String> accept(Hello hello, int expected) {
    Optional<String> error = validationError(hello, expected);
    if (error.isEmpty()) {
      try {
        if (level.generation() == 0) {
          var _ = level.joinGeneration(hello.getGeneration());
        }
        if (hasOtherGeneration(hello)) {
          return Optional.of(generationError(hello));
        }
        level.raiseLevel(hello.getProtocolVersion());
      } catch (IOException e) {
        return Optional.of("node %d cannot record the cluster's level: %s".formatted(self, e));
      }
    }
    return error;
  }
}
