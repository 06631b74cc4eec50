package dev.flotilla.control.placement;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** Chooses nodes for new replicas. */
public final class NodeChoice {
  /** A replica is placed only where the disk then keeps this much free. */
  public static final long DISK_MARGIN_BYTES = 128L << 20;

  private final ClusterState state;

  /** By node. Replicas that are on their way count as arrived. */
  private final SortedMap<Integer, Integer> replicas = new TreeMap<>();

  public NodeChoice(ClusterState state) {
    this.state = state;
    for (GroupSpec group : state.specs().values()) {
      nodesOf(state, group.getId()).forEach(node -> replicas.merge(node, 1, Integer::sum));
    }
  }

  /** The nodes that have a replica of the group, or are about to get one. */
  public static SortedSet<Integer> nodesOf(ClusterState state, int group) {
    SortedSet<Integer> nodes = new TreeSet<>();
    state.members(group).forEach(member -> nodes.add(member.getNode()));
    GroupSpec spec = state.specs().get(group);
    if (spec != null && spec.hasReplicaMove()) {
      nodes.add(spec.getReplicaMove().getTo());
    }
    return nodes;
  }

  /** Whether the node may get new replicas: it has registered itself, and is not leaving. */
  public static boolean takesReplicas(NodeSpec node) {
    return node.getState() == NodeState.NODE_STATE_ACTIVE && node.getIncarnation() != 0;
  }

  public static boolean hasRoom(NodeStatus node, long bytes) {
    return !node.getDiskFull() && node.getDiskUsableBytes() - bytes >= DISK_MARGIN_BYTES;
  }

  /**
   * The best node for one more replica of a group: in the zone and then on the machine with the
   * fewest of the others, and then the least loaded one. The replica counts for later choices.
   *
   * @param others the nodes of the group's other replicas
   */
  public Optional<NodeSpec> next(Collection<Integer> others, Predicate<NodeSpec> eligible) {
    List<NodeSpec> taken =
        others.stream().map(state.nodes()::get).filter(Objects::nonNull).toList();
    Optional<NodeSpec> best =
        state.nodes().values().stream()
            .filter(node -> takesReplicas(node) && !others.contains(node.getId()))
            .filter(eligible)
            .min(
                Comparator.comparingLong((NodeSpec node) -> sharing(taken, node, NodeSpec::getZone))
                    .thenComparingLong(node -> sharing(taken, node, NodeChoice::machine))
                    .thenComparingInt(node -> replicas.getOrDefault(node.getId(), 0))
                    .thenComparingInt(NodeSpec::getId));
    best.ifPresent(node -> replicas.merge(node.getId(), 1, Integer::sum));
    return best;
  }

  private static long sharing(
      List<NodeSpec> nodes, NodeSpec node, Function<NodeSpec, String> place) {
    return nodes.stream().filter(other -> place.apply(other).equals(place.apply(node))).count();
  }

  private static String machine(NodeSpec node) {
    return node.getAddress().substring(0, Math.max(0, node.getAddress().lastIndexOf(':')));
  }
}
