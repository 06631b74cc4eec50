package dev.flotilla.backup.recover;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.recovery.v1.Inspection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state of a cluster's surviving nodes, collected before a recovery from quorum loss.
 *
 * @param state the newest cluster state that any node has seen, or the state read from the metadata
 *     group
 * @param inspections the responding nodes' inspections, by node id
 * @param lost the nodes that the operator has declared permanently lost, in this run or earlier
 */
record ClusterSurvey(
    ClusterState state,
    SortedMap<Integer, String> addresses,
    NodeReports reports,
    SortedMap<Integer, Inspection> inspections,
    SortedSet<Integer> lost) {

  /** Each discovery round queries the nodes that the previous round revealed. */
  private static final int MAX_ROUNDS = 4;

  /**
   * Queries all nodes. Refuses the recovery if a node declared lost responds, or if the data is
   * still that of release 0.1, from which nodes cannot be removed.
   */
  static ClusterSurvey collect(RecoveryPorts ports, List<String> lostNames) throws IOException {
    SortedMap<Integer, String> addresses = new TreeMap<>();
    SortedMap<Integer, NodeStatus> statuses = new TreeMap<>();
    SortedMap<Integer, Inspection> inspections = new TreeMap<>();
    SortedMap<Integer, String> next = new TreeMap<>(ports.addresses());
    Optional<ClusterState> state = Optional.empty();
    for (int round = 0; round < MAX_ROUNDS && !next.isEmpty(); round++) {
      addresses.putAll(next);
      for (Map.Entry<Integer, NodeStatus> response : ports.statuses(next).entrySet()) {
        requireSupportedRelease(response.getValue());
        statuses.put(response.getKey(), response.getValue());
        inspections.put(response.getKey(), ports.inspect(next.getOrDefault(response.getKey(), "")));
      }
      state = newestIn(inspections.values());
      next = new TreeMap<>();
      for (NodeSpec node : state.map(it -> it.nodes().values()).orElse(List.of())) {
        if (!addresses.containsKey(node.getId())
            && (!isRemoved(node) || lostNames.contains(node.getName()))) {
          next.put(node.getId(), node.getAddress());
        }
      }
    }
    ClusterState known = state.orElseThrow(() -> noSurvivors(statuses.isEmpty()));
    if (known.featureLevel() == Levels.FIRST) {
      throw new RecoveryRefused(
          "The cluster is still at the level of release 0.1, which cannot be recovered.",
          "Keep the remaining disks as they are.");
    }
    return new ClusterSurvey(
            known, addresses, new NodeReports(statuses), inspections, new TreeSet<>())
        .withLostNodes(lostNames);
  }

  /** Returns a copy with the metadata group's state, which the nodes may not have seen yet. */
  ClusterSurvey withState(ClusterState newer, List<String> lostNames) {
    return new ClusterSurvey(newer, addresses, reports, inspections, lost).withLostNodes(lostNames);
  }

  /** Queries the nodes again, and returns a copy with their current statuses. */
  ClusterSurvey refresh(RecoveryPorts ports) {
    NodeReports current = new NodeReports(ports.statuses(addresses));
    return new ClusterSurvey(state, addresses, current, inspections, lost).requireLostNodesDown();
  }

  private ClusterSurvey withLostNodes(List<String> names) {
    SortedSet<Integer> all = new TreeSet<>();
    names.forEach(name -> all.add(node(name).getId()));
    state.nodes().values().stream()
        .filter(node -> isRemoved(node) && !hasReturned(node))
        .forEach(node -> all.add(node.getId()));
    return new ClusterSurvey(state, addresses, reports, inspections, all).requireLostNodesDown();
  }

  private static void requireSupportedRelease(NodeStatus node) {
    if (node.getNewestLevel() < Levels.MINIMUM) {
      throw new RecoveryRefused(
          node.getName()
              + " runs release "
              + Levels.release(node.getNewestLevel())
              + ", which cannot take part in this recovery.",
          "Restart it with this release, and repeat the command.");
    }
  }

  private static Optional<ClusterState> newestIn(Collection<Inspection> inspections) {
    return inspections.stream()
        .map(Inspection::getLayout)
        .max(Comparator.comparingLong(layout -> layout.getHeader().getRevision()))
        .flatMap(layout -> ClusterState.of(MetaCopy.of(layout)));
  }

  private static RecoveryRefused noSurvivors(boolean noneResponded) {
    return new RecoveryRefused(
        noneResponded
            ? "No node of the cluster answers."
            : "No node that answers has data of the cluster.",
        "Start the nodes that are left. If none is, see flotilla restore.");
  }

  static boolean isRemoved(NodeSpec node) {
    return node.getState() == NodeState.NODE_STATE_REMOVED;
  }

  /**
   * Returns whether a removed node is running again with an empty data directory, and thus a new
   * incarnation. Such a node registers itself as soon as the metadata group is available.
   */
  private boolean hasReturned(NodeSpec removed) {
    return reports
        .of(removed.getId())
        .filter(status -> status.getIncarnation() != removed.getIncarnation())
        .isPresent();
  }

  private ClusterSurvey requireLostNodesDown() {
    List<Integer> running = lost.stream().filter(reports::hasResponded).toList();
    if (!running.isEmpty()) {
      throw new RecoveryRefused(
          "%s %s, so %s not lost."
              .formatted(
                  names(running),
                  running.size() == 1 ? "answers" : "answer",
                  running.size() == 1 ? "it is" : "they are"),
          "Stop a node for good before you give it up. Leave out of --lost one that runs on an"
              + " empty disk.");
    }
    return this;
  }

  /** Finds a removed node too, unless its name has been reused. */
  NodeSpec node(String name) {
    return state
        .nodeNamed(name)
        .or(() -> state.nodes().values().stream().filter(it -> it.getName().equals(name)).findAny())
        .orElseThrow(() ->
            new RecoveryRefused("The cluster has no node " + name + ".", "See flotilla status."));
  }

  GroupSpec group(String name) {
    return state
        .groupNamed(name)
        .orElseThrow(() ->
            new RecoveryRefused("The cluster has no group " + name + ".", "See flotilla status."));
  }

  String groupName(int group) {
    GroupSpec spec = state.groupSpecs().get(group);
    return spec == null ? "group " + group : spec.getName();
  }

  String address(int node) {
    return addresses.getOrDefault(node, "");
  }

  /** Returns the group's replicas on the responding nodes, by node id. */
  SortedMap<Integer, ReplicaStatus> replicas(int group) {
    SortedMap<Integer, ReplicaStatus> replicas = new TreeMap<>();
    reports
        .nodes()
        .forEach((node, status) ->
            status.getReplicasList().stream()
                .filter(replica -> replica.getGroup() == group)
                .forEach(replica -> replicas.put(node, replica)));
    return replicas;
  }

  String name(int node) {
    NodeSpec spec = state.nodes().get(node);
    return spec == null ? "node " + node : spec.getName();
  }

  String names(Collection<Integer> nodes) {
    return joinNames(nodes.stream().map(this::name).toList());
  }

  /** Joins names in the form {@code n1, n2 and n3}. */
  static String joinNames(List<String> names) {
    List<String> first = new ArrayList<>(names);
    String last = first.isEmpty() ? "" : first.removeLast();
    return first.isEmpty() ? last : String.join(", ", first) + " and " + last;
  }
}
