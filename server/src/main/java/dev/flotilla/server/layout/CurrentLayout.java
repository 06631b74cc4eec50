package dev.flotilla.server.layout;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.KnownNode;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The cluster as it is: groups, members, slots and nodes from {@code meta}, with the addresses and
 * settings of the cluster file.
 *
 * @param config has the groups that exist, with their members as their nodes, and the nodes that
 *     are not removed. It is for looking things up and founds nothing
 * @param message the layout as nodes send it to clients
 */
public record CurrentLayout(ClusterConfig config, Layout layout, ClusterLayout message) {
  /** For a process that knows only the cluster file. */
  public static CurrentLayout of(ClusterConfig file) {
    Layout layout = FileLayout.of(file);
    return new CurrentLayout(file, layout, layout.toProto());
  }

  public static CurrentLayout of(ClusterConfig file, ClusterState state) {
    ClusterLayout.Builder message =
        state.table().toBuilder()
            .setClusterId(file.clusterId())
            .addAllGroups(state.groups().values())
            .addAllSites(PlacementSettings.of(state.placement()).sites());
    if (state.level() >= Levels.V0_2) {
      message.getLevelBuilder().setLevel(state.level()).setMovesAllowed(state.movesAllowed());
    }
    for (NodeSpec node : state.nodes().values()) {
      boolean removed = node.getState() == NodeState.NODE_STATE_REMOVED;
      message
          .addNodesBuilder()
          .setId(node.getId())
          .setName(node.getName())
          .setAddress(node.getAddress())
          .setHttpAddress(node.getHttpAddress())
          .setZone(node.getZone())
          .setRemoved(removed)
          .setRemovedIncarnation(removed ? node.getIncarnation() : 0);
    }
    return of(file, message.build());
  }

  /**
   * @param answer of a node
   */
  public static CurrentLayout of(ClusterConfig file, ClusterLayout answer) {
    SortedMap<Integer, ClusterConfig.Node> nodes = nodes(file, answer);
    ClusterLayout.Builder message = answer.toBuilder();
    for (GroupLayout.Builder group : message.getGroupsBuilderList()) {
      for (Member.Builder member : group.getMembersBuilder().getMembersBuilderList()) {
        ClusterConfig.Node node = nodes.get(member.getNode());
        if (node != null) {
          member.setAddress(node.grpcAddress());
        }
      }
    }
    ClusterLayout built = message.build();
    Layout layout = Layout.of(built);
    ClusterConfig config =
        layout.level() < Levels.V0_2
            ? file
            : file.with(
                layout.groups().stream().map(group -> group(file, group)).toList(),
                List.copyOf(nodes.values()));
    return new CurrentLayout(config, layout, built);
  }

  /** The newest layout in the folders of the file's nodes, for a cluster on this machine. */
  public static CurrentLayout lastKnown(ClusterConfig file) {
    return lastKnown(file, file.nodes());
  }

  /** The newest layout in the folders of these nodes. */
  public static CurrentLayout lastKnown(ClusterConfig file, List<ClusterConfig.Node> nodes) {
    return nodes.stream()
        .flatMap(node -> LayoutFile.read(node.directory()).stream())
        .max(Comparator.comparingLong(ClusterState::revision))
        .map(state -> of(file, state))
        .orElseGet(() -> of(file));
  }

  /** The nodes of the file that the cluster has not removed. */
  public List<ClusterConfig.Node> remainingOf(ClusterConfig file) {
    return file.nodes().stream().filter(node -> config.known(node.id()).isPresent()).toList();
  }

  private static SortedMap<Integer, ClusterConfig.Node> nodes(
      ClusterConfig file, ClusterLayout answer) {
    SortedMap<Integer, ClusterConfig.Node> nodes = new TreeMap<>();
    file.nodes().forEach(node -> nodes.put(node.id(), node));
    for (KnownNode known : answer.getNodesList()) {
      Optional<HostPort> grpc = HostPort.parse(known.getAddress());
      Optional<HostPort> http = HostPort.parse(known.getHttpAddress());
      if (known.getRemoved()) {
        nodes.remove(known.getId());
      } else if (grpc.isPresent() && http.isPresent()) {
        nodes.putIfAbsent(
            known.getId(),
            new ClusterConfig.Node(
                known.getId(),
                known.getName(),
                ClusterConfig.Endpoint.of(grpc.get()),
                ClusterConfig.Endpoint.of(http.get()),
                file.directory().resolve(known.getName()),
                List.of(),
                known.getZone()));
      }
    }
    return nodes;
  }

  /** A layout has no weights, so a group that the file lacks shows the default. */
  private static ClusterConfig.Group group(ClusterConfig file, GroupView group) {
    int weight =
        file.group(group.name())
            .map(ClusterConfig.Group::weight)
            .orElse(group.kind() == GroupKind.KV ? 1 : 0);
    List<Integer> members = group.members().stream().map(GroupView.Member::node).toList();
    return new ClusterConfig.Group(group.id(), group.name(), group.kind(), weight, members);
  }
}
