package dev.flotilla.control.source;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The result of polling all nodes for their status and layout, from which a backup locates leaders
 * and replicas. There is one answer per reachable node, and at least one.
 */
record TopologySnapshot(List<Answer> answers) {
  private static final String METADATA_GROUP_NAME = "meta";

  record Answer(String address, NodeStatus status, ClusterLayout layout) {}

  record LocatedReplica(Answer node, ReplicaStatus replica) {
    boolean isLeader() {
      return replica.getRole() == Role.ROLE_LEADER;
    }

    String address() {
      return node.address();
    }
  }

  /** Returns the replicas that have not failed: the leader, then by descending applied index. */
  List<LocatedReplica> replicasOf(int group) {
    return answers.stream()
        .flatMap(node ->
            node.status().getReplicasList().stream()
                .map(replica -> new LocatedReplica(node, replica)))
        .filter(found -> found.replica().getGroup() == group)
        .filter(found -> found.replica().getRole() != Role.ROLE_FAILED)
        .sorted(
            Comparator.comparingLong(
                    (LocatedReplica found) -> found.isLeader() ? found.replica().getTerm() : 0)
                .thenComparingLong(found -> found.replica().getAppliedIndex())
                .reversed())
        .toList();
  }

  Optional<LocatedReplica> metaLeader() {
    return answers.getFirst().layout().getGroupsList().stream()
        .filter(group -> group.getName().equals(METADATA_GROUP_NAME))
        .flatMap(meta -> replicasOf(meta.getId()).stream())
        .filter(LocatedReplica::isLeader)
        .findFirst();
  }

  /** Returns the layout of the metadata group's leader, or else the one with the highest epoch. */
  ClusterLayout layout() {
    return metaLeader()
        .map(leader -> leader.node().layout())
        .orElseGet(() ->
            answers.stream()
                .map(Answer::layout)
                .max(Comparator.comparingLong(ClusterLayout::getEpoch))
                .orElseThrow());
  }

  /** Returns whether the metadata group's leader does not list the group and no node hosts it. */
  boolean isGroupAbsent(int group) {
    return metaLeader().isPresent()
        && replicasOf(group).isEmpty()
        && layout().getGroupsList().stream().noneMatch(known -> known.getId() == group);
  }
}
