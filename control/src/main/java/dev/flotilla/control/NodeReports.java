package dev.flotilla.control;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The status of each node that responded to one poll of the cluster, by node id. */
public record NodeReports(SortedMap<Integer, NodeStatus> nodes) {

  /** Requests the status of all nodes concurrently. */
  public static CompletableFuture<NodeReports> poll(ClusterState state, NodeCalls calls) {
    SortedMap<Integer, CompletableFuture<Optional<NodeStatus>>> requests = new TreeMap<>();
    state.addresses().forEach((node, address) -> requests.put(node, calls.status(node, address)));
    return CompletableFuture.allOf(requests.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> {
          SortedMap<Integer, NodeStatus> statuses = new TreeMap<>();
          requests.forEach(
              (node, answer) -> answer.join().ifPresent(status -> statuses.put(node, status)));
          return new NodeReports(statuses);
        });
  }

  public Optional<NodeStatus> of(int node) {
    return Optional.ofNullable(nodes.get(node));
  }

  public boolean hasResponded(int node) {
    return nodes.containsKey(node);
  }

  /** Returns the replica that leads the group in the highest term. */
  public Optional<ReplicaStatus> leaderOf(int group) {
    return replicasOf(group)
        .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
        .max(Comparator.comparingLong(ReplicaStatus::getTerm));
  }

  /** Returns the group's replica with the highest applied index. */
  public Optional<ReplicaStatus> mostAdvancedReplica(int group) {
    return replicasOf(group).max(Comparator.comparingLong(ReplicaStatus::getAppliedIndex));
  }

  /** Returns the size of the group's keys and values, or 0 if none of its replicas responded. */
  public long bytesOf(int group) {
    return mostAdvancedReplica(group).map(ReplicaStatus::getStateBytes).orElse(0L);
  }

  private Stream<ReplicaStatus> replicasOf(int group) {
    return nodes.values().stream()
        .flatMap(node -> node.getReplicasList().stream())
        .filter(replica -> replica.getGroup() == group);
  }

  /** Returns why the node cannot accept a new replica, such as {@code has a full disk}. */
  public Optional<String> replicaRejectionReason(int node, int group) {
    NodeStatus status = nodes.get(node);
    if (status == null) {
      return Optional.of("does not answer");
    }
    if (status.getDiskFull()) {
      return Optional.of("has a full disk");
    }
    return status.getReplicasList().stream()
        .filter(replica -> replica.getGroup() == group && replica.getRole() == Role.ROLE_FAILED)
        .findAny()
        .map(_ -> "has stopped its new replica");
  }
}
