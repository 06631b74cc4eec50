package dev.flotilla.server.layout;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Settings;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Tuning;
import java.util.List;

/**
 * Derives a cluster's initial layout from the cluster file. This is the only place that computes
 * slots from the file. Processes of all releases must derive the same owners from the same file, so
 * the placement on the consistent hash ring must not change.
 */
public final class FileLayout {
  /** The version of the initial slot table. */
  private static final long FIRST_EPOCH = 1;

  private FileLayout() {}

  /** Returns the layout that a process uses until it has read the metadata group. */
  public static Layout of(ClusterConfig config) {
    return new Layout(
        config.clusterId(),
        Ring.table(ring(config), FIRST_EPOCH),
        config.groups().stream()
            .map(group ->
                new GroupView(
                    group.id(),
                    group.name(),
                    group.kind(),
                    config.hostsOf(group).stream()
                        .map(node -> new GroupView.Member(node.id(), node.grpcAddress()))
                        .toList()))
            .toList(),
        Levels.UNKNOWN);
  }

  /** Returns the state with which the metadata group of a new cluster is bootstrapped. */
  public static InitialClusterState initialState(ClusterConfig config) {
    return initialState(config, settings(config.tuning()));
  }

  /**
   * Returns the initial state for a cluster whose data is upgraded or restored. The value size
   * limit exceeds that of {@link KvSettings#DEFAULT} only if the file sets it explicitly.
   */
  public static InitialClusterState initialStateForExistingData(ClusterConfig config) {
    Tuning.Limits limits = config.tuning().limits();
    return initialState(
        config, settings(limits, limits.valueBytes() == null ? 0 : limits.maxValueBytes()));
  }

  private static InitialClusterState initialState(ClusterConfig config, Settings settings) {
    return new InitialClusterState(
        of(config),
        ring(config),
        settings,
        config.nodes().stream().map(FileLayout::nodeSpec).toList());
  }

  /** Returns the groups that own slots ({@code KV}). */
  private static List<RingGroup> ring(ClusterConfig config) {
    return config.groups(GroupKind.KV).stream()
        .map(group -> new RingGroup(group.id(), group.name(), group.weight()))
        .toList();
  }

  /** Returns a node's metadata record, without the incarnation (the id of its data directory). */
  public static NodeSpec nodeSpec(ClusterConfig.Node node) {
    return NodeSpec.newBuilder()
        .setId(node.id())
        .setName(node.name())
        .setAddress(node.grpcAddress())
        .setHttpAddress(node.http().advertise().toString())
        .setZone(node.zone())
        .build();
  }

  /**
   * Returns the state machines' settings at bootstrap. A configured size limit below {@link
   * KvSettings#DEFAULT} is left for the balancer to enforce, so that it can be raised later without
   * changing these replicated settings. Retry sessions get the default retention.
   */
  public static Settings settings(Tuning tuning) {
    return settings(tuning.limits(), tuning.limits().maxValueBytes());
  }

  private static Settings settings(Tuning.Limits limits, int valueBytes) {
    KvSettings base = KvSettings.DEFAULT;
    return new KvSettings(
            Math.max(base.maxKeyBytes(), (int) limits.keyBytes()),
            Math.max(base.maxValueBytes(), valueBytes),
            base.sessionWindow(),
            base.sessionTtlMillis(),
            base.sessionRetiredMillis())
        .toProto();
  }
}
