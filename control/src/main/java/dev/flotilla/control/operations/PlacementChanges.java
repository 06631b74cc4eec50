package dev.flotilla.control.operations;

import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Placement;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Validates and prepares changes to the planner's settings. This class performs no I/O. */
final class PlacementChanges {
  private static final int MAX_SHOWN_CHARS = 40;

  private final ClusterState state;
  private final StateChange change;

  PlacementChanges(ClusterState state) {
    this.state = state;
    this.change = new StateChange(state);
  }

  /** Sets all the given settings, or none if any is invalid. */
  PreparedChange set(Map<String, String> settings) {
    if (settings.isEmpty()) {
      throw RefusedChange.invalid("Name a setting, as in dead-after=5m.");
    }
    store(settings);
    return prepare(
        settings.entrySet().stream()
            .map(each ->
                each.getKey()
                    + " to "
                    + (each.getValue().isBlank() ? "nothing" : each.getValue().strip()))
            .collect(Collectors.joining(", ", "Set ", ".")));
  }

  PreparedChange pause(boolean paused) {
    boolean before = PlacementSettings.of(state.placement()).paused();
    store(Map.of("paused", Boolean.toString(paused)));
    if (before == paused) {
      return prepare(paused ? "Placement is paused already." : "Placement runs already.");
    }
    return prepare(
        paused
            ? "Pause placement: steps that run will finish, and only drains start."
            : "Resume placement.");
  }

  private void store(Map<String, String> updates) {
    Placement stored = state.placement();
    PlacementSettings settings = PlacementSettings.of(stored);
    for (Map.Entry<String, String> each : updates.entrySet()) {
      try {
        settings = settings.with(each.getKey(), each.getValue());
      } catch (IllegalArgumentException e) {
        String key = each.getKey();
        throw RefusedChange.invalid(
            "%s: %s."
                .formatted(
                    key.substring(0, Math.min(key.length(), MAX_SHOWN_CHARS)), e.getMessage()));
      }
    }
    if (updates.containsKey("sites") && !settings.sites().isEmpty()) {
      checkSites(settings.sites());
    }
    if (!settings.storeIn(stored).equals(stored)) {
      change.put(StateKeys.PLACEMENT, settings.storeIn(stored));
    }
  }

  /**
   * Checks that each listed site has a node, and that each active node is in a listed site. Nodes
   * that are being removed are exempt, so that their site can be decommissioned.
   */
  private void checkSites(List<String> sites) {
    List<NodeSpec> nodes =
        state.nodes().values().stream()
            .filter(node -> node.getState() != NodeState.NODE_STATE_REMOVED)
            .toList();
    for (String site : sites) {
      if (nodes.stream().noneMatch(node -> node.getZone().equals(site))) {
        throw RefusedChange.conflict(
            "No node is in the zone %s. See: flotilla nodes".formatted(site));
      }
    }
    for (NodeSpec node : nodes) {
      if (node.getState() == NodeState.NODE_STATE_ACTIVE && !sites.contains(node.getZone())) {
        throw RefusedChange.conflict(
            node.getZone().isEmpty()
                ? "%s names no zone. Give it one, and restart it.".formatted(node.getName())
                : "%s is in the zone %s. List that too, or remove the node."
                    .formatted(node.getName(), node.getZone()));
      }
    }
  }

  PreparedChange pin(String name, boolean pinned) {
    GroupSpec spec = Names.findGroup(state, name);
    if (spec.getPinned() == pinned) {
      return prepare(name + (pinned ? " is pinned already." : " is not pinned."));
    }
    change.put(spec.toBuilder().setPinned(pinned).build());
    String summary =
        pinned
            ? "Pin %s: only repairs and drains move its replicas."
            : "Unpin %s: the planner may move its replicas.";
    return prepare(summary.formatted(name));
  }

  private PreparedChange prepare(String summary) {
    // The change itself migrates no slots, bytes or replicas.
    return new PreparedChange(change, summary, 0, 0, List.of());
  }
}
