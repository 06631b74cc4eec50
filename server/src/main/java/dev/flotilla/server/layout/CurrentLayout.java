package dev.flotilla.server.layout;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.KnownNode;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The cluster's current layout from the metadata group, merged with the addresses and settings of
 * the cluster file. Without a level, or with the data of release 0.1, the groups and nodes are the
 * file's.
 *
 * @param config the file's configuration with the current groups and members, and without removed
 *     nodes. It serves lookups only, and is not used to bootstrap groups
 * @param message the layout as nodes send it to clients
 */
public record CurrentLayout(ClusterConfig config, Layout layout, ClusterLayout message) {
  /** Returns the layout that the cluster file alone defines. */
  public static CurrentLayout of(ClusterConfig file) {
    Layout layout = FileLayout.of(file);
    return new CurrentLayout(file, layout, layout.toProto());
  }

  /**
   * Merges the metadata group's state with the cluster file. The message also carries the level,
   * the sites, and each removed node's incarnation.
   */
  public static CurrentLayout of(ClusterConfig file, ClusterState state) {
    ClusterLayout.Builder message =
        state.slotTableRecord().toBuilder()
            .setClusterId(file.clusterId())
            .setSecretRequired(state.requiresSecret() && file.security().tls() == null)
            .addAllGroups(state.groups().values())
            .addAllSites(PlacementSettings.of(state.placement()).sites());
    message.getLevelBuilder().setLevel(state.featureLevel());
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

  /** Merges a layout that a node has reported with the cluster file, whose addresses win. */
  public static CurrentLayout of(ClusterConfig file, ClusterLayout reported) {
    SortedMap<Integer, ClusterConfig.Node> nodes = mergeNodes(file, reported);
    ClusterLayout.Builder message = reported.toBuilder();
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
        layout.level() <= Levels.FIRST
            ? file
            : file.with(
                layout.groups().stream().map(group -> toConfigGroup(file, group)).toList(),
                List.copyOf(nodes.values()));
    return new CurrentLayout(config, layout, built);
  }

  /** Returns the newest layout cached in any node's data directory, for a local cluster. */
  public static CurrentLayout lastKnown(ClusterConfig file) {
    return lastKnown(file, file.nodes());
  }

  /** Returns the newest layout cached in these nodes' data directories, or else the file's. */
  public static CurrentLayout lastKnown(ClusterConfig file, List<ClusterConfig.Node> nodes) {
    return nodes.stream()
        .flatMap(node -> LayoutFile.read(node.directory()).stream())
        .max(Comparator.comparingLong(ClusterState::revision))
        .map(state -> of(file, state))
        .orElseGet(() -> of(file));
  }

  /** Returns the nodes of the file that have not been removed from the cluster. */
  public List<ClusterConfig.Node> remainingNodes(ClusterConfig file) {
    return file.nodes().stream().filter(node -> config.findNode(node.id()).isPresent()).toList();
  }

  private static SortedMap<Integer, ClusterConfig.Node> mergeNodes(
      ClusterConfig file, ClusterLayout reported) {
    SortedMap<Integer, ClusterConfig.Node> nodes = new TreeMap<>();
    file.nodes().forEach(node -> nodes.put(node.id(), node));
    for (KnownNode known : reported.getNodesList()) {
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

  /**
   * Converts a group to its configuration form. A layout has no weights, so a group that is not in
   * the file gets the default weight.
   */
  private static ClusterConfig.Group toConfigGroup(ClusterConfig file, GroupView group) {
    int weight =
        file.group(group.name())
            .map(ClusterConfig.Group::weight)
            .orElse(group.kind() == GroupKind.KV ? 1 : 0);
    List<Integer> members = group.members().stream().map(GroupView.Member::node).toList();
    return new ClusterConfig.Group(group.id(), group.name(), group.kind(), weight, members);
  }
}
