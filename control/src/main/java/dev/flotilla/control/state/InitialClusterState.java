package dev.flotilla.control.state;

import com.google.protobuf.MessageLite;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The initial cluster state, which is derived from the configuration file and written to the
 * metadata group at bootstrap.
 *
 * @param ring the {@code KV} groups, with their weights on the consistent-hash ring
 * @param nodes the configured nodes. Each adds its incarnation later, when it registers
 */
public record InitialClusterState(
    Layout layout, List<RingGroup> ring, Settings settings, List<NodeSpec> nodes) {
  /** Returns the transaction that writes a new cluster's state, unless a state already exists. */
  public MetaTransaction bootstrapTransaction() {
    return bootstrapTransaction(Levels.NEWEST);
  }

  /** Like {@link #bootstrapTransaction()}, for nodes that support at most the given level. */
  public MetaTransaction bootstrapTransaction(int level) {
    MetaTransaction transaction = new MetaTransaction().ifRevision(StateKeys.SLOTS, 0);
    SortedMap<String, MessageLite> records = records();
    records.put(StateKeys.FEATURE_LEVEL, ClusterState.levelRecord(level));
    records.forEach((key, record) -> transaction.put(key, record.toByteString()));
    return transaction;
  }

  /** Returns the state that {@link #bootstrapTransaction} writes, at revision 1. */
  public ClusterState state() {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();
    records()
        .forEach((key, record) -> entries.put(key, new MetaCopy.Entry(record.toByteString(), 1)));
    return ClusterState.of(new MetaCopy(1, entries)).orElseThrow();
  }

  private SortedMap<String, MessageLite> records() {
    ClusterLayout all = layout.toProto();
    SortedMap<String, MessageLite> records = desiredState(all.getGroupsList(), nodes);
    records.put(StateKeys.FEATURE_LEVEL, ClusterState.levelRecord(Levels.NEWEST));
    records.put(StateKeys.SLOTS, all.toBuilder().clearGroups().clearLevel().build());
    all.getGroupsList().forEach(group -> records.put(StateKeys.GROUPS + group.getId(), group));
    return records;
  }

  /**
   * Returns the change that raises old data to {@link Levels#MINIMUM}. The configuration is used
   * only for the data of release 0.1, which has nothing but a slot table and memberships.
   *
   * @throws IllegalArgumentException if the configured weights do not produce the stored slot
   *     table, which would cause an unrequested migration
   */
  public StateChange raiseToMinimum(ClusterState old) {
    StateChange change = new StateChange(old).put(ClusterState.levelRecord(Levels.MINIMUM));
    if (old.featureLevel() > Levels.FIRST) {
      return change;
    }
    if (!Ring.table(ring, 1).owners().equals(old.slots().owners())) {
      throw new IllegalArgumentException(
          "the groups and weights of the cluster file are not those that the cluster was founded"
              + " with");
    }
    // An etcd-compatible ({@code MVCC}) group that was added to the configuration file
    // later runs without a metadata record. Add one, so that the group is kept.
    SortedMap<Integer, GroupLayout> groups = new TreeMap<>(old.groups());
    for (GroupLayout group : layout.toProto().getGroupsList()) {
      if (groups.putIfAbsent(group.getId(), group) == null) {
        change.put(group);
      }
    }
    // The file may name nodes that have left for good. Others that are in no group register later.
    Set<Integer> members =
        groups.values().stream()
            .flatMap(group -> group.getMembers().getMembersList().stream())
            .map(Member::getNode)
            .collect(Collectors.toSet());
    desiredState(
            groups.values(), nodes.stream().filter(node -> members.contains(node.getId())).toList())
        .forEach((key, record) -> {
          if (old.revisionOf(key) == 0) {
            change.put(key, record);
          }
        });
    return change;
  }

  private SortedMap<String, MessageLite> desiredState(
      Collection<GroupLayout> groups, List<NodeSpec> knownNodes) {
    SortedMap<String, MessageLite> records = new TreeMap<>();
    records.put(StateKeys.SETTINGS, settings);
    for (GroupLayout group : groups) {
      records.put(StateKeys.GROUP_SPECS + group.getId(), spec(group));
    }
    for (NodeSpec node : knownNodes) {
      records.put(
          StateKeys.NODES + node.getId(),
          node.toBuilder().setState(NodeState.NODE_STATE_ACTIVE).build());
    }
    return records;
  }

  private GroupSpec spec(GroupLayout group) {
    int weight =
        ring.stream()
            .filter(ringGroup -> ringGroup.id() == group.getId())
            .mapToInt(RingGroup::weight)
            .sum();
    return GroupSpec.newBuilder()
        .setId(group.getId())
        .setName(group.getName())
        .setKind(
            group.getKind() == GroupKind.GROUP_KIND_MVCC
                ? GroupKind.GROUP_KIND_MVCC
                : GroupKind.GROUP_KIND_KV)
        .setWeight(weight)
        .setState(GroupState.GROUP_STATE_ACTIVE)
        .build();
  }
}
