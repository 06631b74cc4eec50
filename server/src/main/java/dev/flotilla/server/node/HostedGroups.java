package dev.flotilla.server.node;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.driver.ReplicaPlan;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.kv.v1.Settings;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.server.layout.LayoutTracker;
import dev.flotilla.server.upgrade.NodeDirectory;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which replicas a node opens at startup, and builds the {@link ReplicaSpec} of each. A
 * group's <em>founders</em> are its initial voters.
 */
public final class HostedGroups {
  private static final Logger LOG = LoggerFactory.getLogger(HostedGroups.class);

  private final ClusterConfig clusterFile;
  private final ClusterConfig.Node self;
  private final long incarnation;
  private final StateMachines machines;

  HostedGroups(
      ClusterConfig clusterFile,
      ClusterConfig.Node self,
      long incarnation,
      StateMachines machines) {
    this.clusterFile = clusterFile;
    this.self = self;
    this.incarnation = incarnation;
    this.machines = machines;
  }

  /**
   * Returns the groups that the configuration assigns to the node, and the groups for which it has
   * data. A member thus stays in its group even if {@code --join} is omitted at a restart.
   */
  static List<ClusterConfig.Group> hostedBy(ClusterConfig config, ClusterConfig.Node self) {
    List<ClusterConfig.Group> assigned = config.groupsOf(self);
    return config.groups().stream()
        .filter(group -> assigned.contains(group) || hasData(group, self))
        .toList();
  }

  /**
   * Returns the bootstrapped groups in which the node is a member but has no data. The node waits
   * for the other members to send the data.
   */
  public static List<ClusterConfig.Group> withMissingData(
      ClusterConfig config, ClusterConfig.Node self) {
    // The oldest on-disk format had only KV groups, which own slots. In such a directory, the
    // etcd-style groups are expected to have no data: the format migration will bootstrap them.
    boolean migrates = NodeDirectory.formatOf(config, self) == NodeIdentityFile.FORMAT_1;
    return (migrates ? config.groups(GroupKind.KV) : config.groups())
        .stream()
            .filter(group -> !config.bootstrap() && group.nodes().contains(self.id()))
            .filter(group -> !hasData(group, self))
            .toList();
  }

  private static boolean hasData(ClusterConfig.Group group, ClusterConfig.Node self) {
    return Files.isDirectory(self.directory().resolve("groups/g" + group.id()));
  }

  List<ReplicaSpec> startupReplicas(LayoutTracker layoutTracker) {
    CurrentLayout current = layoutTracker.current();
    for (ClusterConfig.Group group : clusterFile.groupsOf(self)) {
      if (current.layout().group(group.id()).isEmpty()) {
        LOG.warn(
            "event=group-ignored node={} group={} why=\"the cluster has no such group; its file only"
                + " founds it, and flotilla groups add adds one\"",
            self.name(),
            group.name());
      }
    }
    // The data of release 0.1 has neither specs nor settings.
    Optional<ClusterState> state =
        layoutTracker.state().filter(found -> found.featureLevel() > Levels.FIRST);
    List<ReplicaSpec> replicas = new ArrayList<>();
    for (ClusterConfig.Group group : hostedBy(current.config(), self)) {
      GroupSpec spec = state.map(found -> found.groupSpecs().get(group.id())).orElse(null);
      if (spec != null && spec.getFoundersCount() > 0) {
        replicas.add(
            specFor(ReplicaPlan.planOpen(spec, self.id(), incarnation), state.orElseThrow()));
      } else {
        Settings settings =
            state
                .map(ClusterState::settings)
                .orElseGet(() -> FileLayout.settings(clusterFile.tuning()));
        replicas.add(
            spec(
                group,
                initialVotersInFile(group.id()),
                clusterFile.bootstrap(),
                current.layout().slots(),
                settings));
      }
    }
    return replicas;
  }

  ReplicaSpec specFor(ReplicaPlan.Open replica, ClusterState state) {
    GroupKind kind = Layout.view(GroupLayout.newBuilder().setKind(replica.kind()).build()).kind();
    return spec(
        new ClusterConfig.Group(replica.group(), replica.name(), kind, 0, replica.founders()),
        replica.founders(),
        replica.isNew(),
        state.slots(),
        state.settings());
  }

  /** Returns the spec of a replica whose seed supplies the voters, slots and settings. */
  ReplicaSpec specFor(Seed seed, CurrentLayout current) {
    GroupKind kind = Layout.view(GroupLayout.newBuilder().setKind(seed.getKind()).build()).kind();
    return spec(
        new ClusterConfig.Group(seed.getGroup(), seed.getName(), kind, 0, seed.getVotersList()),
        seed.getVotersList(),
        /* isNew= */ false,
        current.layout().slots(),
        FileLayout.settings(clusterFile.tuning()));
  }

  /**
   * Returns the group's initial voters from the cluster file, or an empty list if this node is not
   * among them. A node that joins later learns the membership from the group.
   */
  private List<Integer> initialVotersInFile(int id) {
    return clusterFile.groups().stream()
        .filter(group -> group.id() == id && group.nodes().contains(self.id()))
        .flatMap(group -> group.nodes().stream())
        .toList();
  }

  /** Builds a spec. With {@code isNew}, an empty replica bootstraps instead of joining. */
  private ReplicaSpec spec(
      ClusterConfig.Group group,
      List<Integer> initialVoters,
      boolean isNew,
      SlotTable slots,
      Settings settings) {
    return new ReplicaSpec(
        group.id(),
        group.name(),
        Membership.ofVoters(new TreeSet<>(initialVoters)),
        isNew,
        clusterFile.tuning().maxCommandBytes(group.kind()),
        machines.factoryFor(group, slots, KvSettings.of(settings)));
  }

  void onDeleted(int group) {
    machines.remove(group);
  }
}
