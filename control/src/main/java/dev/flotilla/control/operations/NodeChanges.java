package dev.flotilla.control.operations;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.planner.NodeSelector;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Validates and prepares the changes that register, remove, pause or resume a node. Does no I/O.
 */
final class NodeChanges {
  private final ClusterState state;
  private final StateChange change;

  NodeChanges(ClusterState state) {
    this.state = state;
    this.change = new StateChange(state).requireNoWrites(StateKeys.NODES);
  }

  /** A known node may return with another address, zone or incarnation, but not id or name. */
  StateChange register(NodeSpec node) {
    Names.check(node.getName());
    NodeSpec known = state.nodes().get(node.getId());
    if (known != null && known.getState() == NodeState.NODE_STATE_REMOVED) {
      // A removed node that never registered has no recorded incarnation, so its old data directory
      // cannot be distinguished from a new one.
      boolean unknownDisk = known.getIncarnation() == 0;
      boolean sameDisk = unknownDisk || known.getIncarnation() == node.getIncarnation();
      if (sameDisk && known.getName().equals(node.getName())) {
        throw RefusedChange.conflict(
            "%s was removed from the cluster. With an empty folder%s it joins as a new node."
                .formatted(known.getName(), unknownDisk ? " and another name" : ""));
      }
      known = null;
    }
    if (known != null && !known.getName().equals(node.getName())) {
      throw RefusedChange.conflict(
          "The id %s belongs to %s. Give %s a name that ends with another number."
              .formatted(node.getId(), known.getName(), node.getName()));
    }
    Optional<NodeSpec> nodeWithSameName = state.nodeNamed(node.getName());
    if (nodeWithSameName.isPresent() && nodeWithSameName.get().getId() != node.getId()) {
      throw RefusedChange.conflict(
          "The name %s belongs to the node with the id %s."
              .formatted(node.getName(), nodeWithSameName.get().getId()));
    }
    NodeSpec.Builder record =
        known != null
            ? known.toBuilder()
            : NodeSpec.newBuilder()
                .setId(node.getId())
                .setName(node.getName())
                .setState(NodeState.NODE_STATE_ACTIVE);
    record
        .setAddress(node.getAddress())
        .setHttpAddress(node.getHttpAddress())
        .setSet(node.getSet())
        .setIncarnation(node.getIncarnation());
    if (!node.getZone().isEmpty()) {
      record.setZone(node.getZone());
    }
    return record.build().equals(known) ? change : change.put(record.build());
  }

  PreparedChange remove(String name, NodeReports reports) {
    if (state.nodeNamed(name).isEmpty()
        && state.nodes().values().stream().anyMatch(node -> node.getName().equals(name))) {
      return new PreparedChange(change, name + " is removed already.", 0, 0, List.of());
    }
    NodeSpec node = find(name);
    boolean draining = node.getState() == NodeState.NODE_STATE_DRAINING;
    NodeSelector selector = new NodeSelector(state, reports);
    SortedSet<String> targets = new TreeSet<>();
    long bytes = 0;
    for (GroupLayout group : state.groups().values()) {
      SortedSet<Integer> others = state.hostsOf(group.getId());
      if (!others.remove(node.getId())) {
        continue;
      }
      long size = reports.bytesOf(group.getId());
      bytes += size;
      if (draining) {
        continue;
      }
      checkMajority(group, reports);
      NodeSpec target =
          selector
              .selectReplacement(node.getId(), others, size)
              .orElseThrow(() -> noDestinationError(selector, group.getName(), node, others));
      targets.add(target.getName());
    }
    if (draining) {
      return new PreparedChange(change, name + " is being removed already.", 0, bytes, List.of());
    }
    state
        .groupSpecs()
        .values()
        .forEach(group -> checkEarlierRemovals(node, group, selector.available()));
    change.requireNoWrites(StateKeys.GROUP_SPECS);
    change.put(node.toBuilder().setState(NodeState.NODE_STATE_DRAINING).build());
    String summary =
        targets.isEmpty()
            ? "Remove %s, which has no replica.".formatted(name)
            : "Remove %s; its replicas go to %s.".formatted(name, String.join(", ", targets));
    return new PreparedChange(change, summary, 0, bytes, List.copyOf(targets));
  }

  private static RefusedChange noDestinationError(
      NodeSelector selector, String group, NodeSpec node, SortedSet<Integer> others) {
    String reason =
        selector
            .explainSiteConflict(group, node.getId(), others)
            .map(rule -> rule + ", or move the replica with flotilla members replace.")
            .orElse(
                "no other node answers, has disk space and is not in that group yet. Start another"
                    + " node first.");
    return RefusedChange.conflict(
        "The replica of %s on %s has nowhere to go: %s".formatted(group, node.getName(), reason));
  }

  /** Pauses the node, so that its leaderships move away and its replicas are not replaced. */
  PreparedChange pause(String name) {
    NodeSpec node = find(name);
    if (node.getState() == NodeState.NODE_STATE_DRAINING) {
      throw RefusedChange.conflict(
          "%1$s is being removed. To keep it: flotilla nodes resume %1$s".formatted(name));
    }
    if (node.getPaused()) {
      return new PreparedChange(change, name + " is paused already.", 0, 0, List.of());
    }
    change.put(node.toBuilder().setPaused(true).build());
    String summary =
        "Pause %s: its leaderships move, and its replicas are not replaced.".formatted(name);
    return new PreparedChange(change, summary, 0, 0, List.of());
  }

  /** Ends a node's pause or draining. Replicas that have moved away do not return at once. */
  PreparedChange resume(String name) {
    NodeSpec node = find(name);
    boolean draining = node.getState() == NodeState.NODE_STATE_DRAINING;
    if (!draining && !node.getPaused()) {
      return new PreparedChange(change, name + " is active already.", 0, 0, List.of());
    }
    change.put(node.toBuilder().setState(NodeState.NODE_STATE_ACTIVE).clearPaused().build());
    String summary = draining ? "Keep %s, which was being removed." : "End the pause of %s.";
    return new PreparedChange(change, summary.formatted(name), 0, 0, List.of());
  }

  /**
   * Rejects the removal if it would leave too few spare nodes for the removals in progress. Each of
   * the group's replicas that has yet to leave a draining node needs a distinct destination.
   */
  private void checkEarlierRemovals(NodeSpec node, GroupSpec group, List<Integer> available) {
    SortedSet<Integer> hosts = state.hostsOf(group.getId());
    List<String> leaving =
        state.nodes().values().stream()
            .filter(other -> other.getState() == NodeState.NODE_STATE_DRAINING)
            .filter(other -> hosts.contains(other.getId()))
            .filter(other -> other.getId() != group.getReplicaMove().getFrom())
            .map(NodeSpec::getName)
            .toList();
    List<Integer> spare = available.stream().filter(other -> !hosts.contains(other)).toList();
    boolean competes = hosts.contains(node.getId()) || spare.contains(node.getId());
    if (competes && !leaving.isEmpty() && spare.size() <= leaving.size()) {
      throw RefusedChange.conflict(
          "%s is being removed, and without %s too few nodes are left for %s. Start another node first."
              .formatted(leaving.getFirst(), node.getName(), group.getName()));
    }
  }

  private void checkMajority(GroupLayout group, NodeReports reports) {
    List<Member> voters = state.members(group.getId()).stream().filter(Member::getVoter).toList();
    long reachable = voters.stream().filter(voter -> reports.hasResponded(voter.getNode())).count();
    if (reachable <= voters.size() / 2 && reports.leaderOf(group.getId()).isEmpty()) {
      throw RefusedChange.conflict(
          "The members of %s would change, but only %s of its %s voters answer."
              .formatted(group.getName(), reachable, voters.size()));
    }
  }

  private NodeSpec find(String name) {
    Names.check(name);
    return state
        .nodeNamed(name)
        .orElseThrow(() ->
            RefusedChange.notFound("There is no node %s. See: flotilla nodes".formatted(name)));
  }
}
