package dev.flotilla.control.operations;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.Locale;
import java.util.regex.Pattern;

/** Validates, resolves and formats the names of groups, nodes and states that operators see. */
final class Names {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  private Names() {}

  static void check(String name) {
    if (!NAME.matcher(name).matches()) {
      throw RefusedChange.invalid(
          "A name has up to 63 letters, digits, dots, dashes and underscores, and begins with a"
              + " letter or digit.");
    }
  }

  static GroupSpec findGroup(ClusterState state, String name) {
    check(name);
    return state
        .groupNamed(name)
        .orElseThrow(() ->
            RefusedChange.notFound("There is no group %s. See: flotilla groups".formatted(name)));
  }

  static String ofNode(ClusterState state, int id) {
    NodeSpec node = state.nodes().get(id);
    return node == null ? "n" + id : node.getName();
  }

  /** Returns a group's name from its spec, or else from its layout. */
  static String ofGroup(ClusterState state, int id) {
    GroupSpec spec = state.groupSpecs().get(id);
    GroupLayout group = state.groups().get(id);
    return spec != null ? spec.getName() : group != null ? group.getName() : "g" + id;
  }

  /** Returns a node's lifecycle state, or "paused" if it is in maintenance mode. */
  static String stateOf(NodeSpec node) {
    return node.getPaused() && node.getState() == NodeState.NODE_STATE_ACTIVE
        ? "paused"
        : of(node.getState());
  }

  /** Returns a display name, such as {@code active} for {@code GROUP_STATE_ACTIVE}. */
  static String of(Enum<?> value) {
    return value.name().substring(value.name().lastIndexOf('_') + 1).toLowerCase(Locale.ROOT);
  }
}
