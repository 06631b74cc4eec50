package dev.flotilla.control.driver;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.placement.NodeChoice;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.ReplicaMove;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/** Decides where the replicas of draining nodes go, and removes the nodes that have none. Pure. */
final class NodeDrain {
  private NodeDrain() {}

  static boolean hasWork(ClusterState state) {
    return state.nodes().values().stream().anyMatch(NodeDrain::isDraining);
  }

  /** The next change. One at a time, because each choice depends on those before it. */
  static Optional<StateChange> next(ClusterState state, NodeReports reports) {
    return state.nodes().values().stream()
        .filter(NodeDrain::isDraining)
        .flatMap(node -> next(state, reports, node).stream())
        .findFirst();
  }

  private static Optional<StateChange> next(
      ClusterState state, NodeReports reports, NodeSpec node) {
    List<GroupSpec> hosted =
        state.specs().values().stream()
            .filter(spec -> NodeChoice.nodesOf(state, spec.getId()).contains(node.getId()))
            .toList();
    StateChange change = new StateChange(state).requireNoWrites(StateKeys.SPECS);
    if (hosted.isEmpty()) {
      return Optional.of(
          change
              .requireNoWrites(StateKeys.GROUPS)
              .put(node.toBuilder().setState(NodeState.NODE_STATE_REMOVED).build()));
    }
    for (GroupSpec spec : hosted) {
      if (spec.hasReplicaMove() || spec.getState() == GroupState.GROUP_STATE_FOUNDING) {
        continue;
      }
      SortedSet<Integer> others = NodeChoice.nodesOf(state, spec.getId());
      others.remove(node.getId());
      long bytes = reports.bytesOf(spec.getId());
      Optional<NodeSpec> target =
          new NodeChoice(state)
              .next(
                  others,
                  other ->
                      reports
                          .of(other.getId())
                          .filter(it -> NodeChoice.hasRoom(it, bytes))
                          .isPresent());
      // One incoming snapshot per node: the best target is worth waiting for.
      if (target.isPresent() && !receivesReplica(state, target.get().getId())) {
        ReplicaMove.Builder move =
            ReplicaMove.newBuilder().setFrom(node.getId()).setTo(target.get().getId());
        return Optional.of(
            change
                .requireNoWrites(StateKeys.NODES)
                .requireUnchanged(StateKeys.GROUPS + spec.getId())
                .put(spec.toBuilder().setReplicaMove(move).build()));
      }
    }
    return Optional.empty();
  }

  private static boolean receivesReplica(ClusterState state, int node) {
    return state.specs().values().stream().anyMatch(spec -> spec.getReplicaMove().getTo() == node);
  }

  private static boolean isDraining(NodeSpec node) {
    return node.getState() == NodeState.NODE_STATE_DRAINING;
  }
}
