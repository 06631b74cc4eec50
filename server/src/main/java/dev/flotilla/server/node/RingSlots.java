package dev.flotilla.server.node;

import dev.flotilla.control.ring.Ring;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.server.config.ClusterConfig;

/**
 * The initial slot table of a cluster. Nodes and balancers each compute it from the cluster file,
 * so the placement on the hash ring is a fixed format.
 */
public final class RingSlots {
  private static final long GENESIS_EPOCH = 1;

  private RingSlots() {}

  public static SlotTable genesis(ClusterConfig config) {
    return Ring.table(
        config.groups(GroupKind.KV).stream()
            .map(group -> new RingGroup(group.id(), group.name(), group.weight()))
            .toList(),
        GENESIS_EPOCH);
  }

  /**
   * The initial layout for balancers and clients, from the cluster file. They learn the current
   * members from the nodes.
   */
  public static Layout layout(ClusterConfig config) {
    return new Layout(
        config.clusterId(),
        genesis(config),
        config.groups().stream()
            .map(group ->
                new GroupView(
                    group.id(),
                    group.name(),
                    group.kind(),
                    config.hostsOf(group).stream()
                        .map(node -> new GroupView.Member(node.id(), node.grpcAddress()))
                        .toList()))
            .toList());
  }
}
