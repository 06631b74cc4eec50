package dev.flotilla.client.routing;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The topology of a cluster at one moment: its groups, their members, and the owner of each slot.
 * {@link LiveLayout} provides the newest layout.
 *
 * @param groups the groups in ascending order of id
 * @param level the feature level, or {@link Levels#UNKNOWN}. It decides what may be sent, never how
 *     a command is applied
 */
public record Layout(String clusterId, SlotTable slots, List<GroupView> groups, int level) {

  public Layout {
    groups = groups.stream().sorted(Comparator.comparingInt(GroupView::id)).toList();
  }

  /** Creates a layout at the minimum level. */
  public Layout(String clusterId, SlotTable slots, List<GroupView> groups) {
    this(clusterId, slots, groups, Levels.MINIMUM);
  }

  /** Throws {@code IllegalArgumentException} when the table does not cover all slots. */
  public static Layout of(ClusterLayout layout) {
    return new Layout(
        layout.getClusterId(),
        SlotTable.of(layout),
        layout.getGroupsList().stream().map(Layout::view).toList(),
        layout.getLevel().getLevel());
  }

  /** Decodes a group, omitting the members whose address is unknown. */
  public static GroupView view(GroupLayout group) {
    return new GroupView(
        group.getId(),
        group.getName(),
        group.getKind() == dev.flotilla.proto.client.v1.GroupKind.GROUP_KIND_MVCC
            ? GroupKind.MVCC
            : GroupKind.KV,
        group.getMembers().getMembersList().stream()
            .filter(member -> !member.getAddress().isEmpty())
            .map(member ->
                new GroupView.Member(member.getNode(), member.getAddress(), member.getVoter()))
            .toList());
  }

  public Optional<GroupView> group(int id) {
    for (GroupView group : groups) {
      if (group.id() == id) {
        return Optional.of(group);
      }
    }
    return Optional.empty();
  }

  /** Returns the {@code KV} groups' ids in ascending order, including those without slots. */
  public List<Integer> kvGroups() {
    return groups.stream()
        .filter(group -> group.kind() == GroupKind.KV)
        .map(GroupView::id)
        .toList();
  }

  public ClusterLayout toProto() {
    ClusterLayout.Builder layout = slots.toProto().toBuilder().setClusterId(clusterId);
    if (level != Levels.UNKNOWN) {
      layout.setLevel(ClusterLevel.newBuilder().setLevel(level));
    }
    for (GroupView group : groups) {
      Members.Builder members = Members.newBuilder();
      for (GroupView.Member member : group.members()) {
        members.addMembers(
            Member.newBuilder()
                .setNode(member.node())
                .setAddress(member.address())
                .setVoter(member.voter()));
      }
      layout.addGroups(
          GroupLayout.newBuilder()
              .setId(group.id())
              .setName(group.name())
              .setKind(
                  switch (group.kind()) {
                    case KV -> dev.flotilla.proto.client.v1.GroupKind.GROUP_KIND_KV;
                    case MVCC -> dev.flotilla.proto.client.v1.GroupKind.GROUP_KIND_MVCC;
                  })
              .setMembers(members));
    }
    return layout.build();
  }

  /** Returns the gRPC addresses of all nodes that have a replica. */
  public List<String> memberAddresses() {
    return groups().stream()
        .flatMap(group -> group.members().stream())
        .map(GroupView.Member::address)
        .distinct()
        .toList();
  }
}
