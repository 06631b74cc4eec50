package dev.flotilla.control.driver;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.control.v1.Founder;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that a node opens and deletes so that it hosts what {@code meta} says. Nodes follow
 * {@code meta}; no call founds a group.
 *
 * <p>A node hosts a group of which it is a member, a founder, or the target of a replica move. It
 * deletes a replica when the group is removed, or when {@code meta} has a committed membership
 * without the node that is at least as new as the replica's own. A stale state therefore deletes no
 * voter. Below level 3 the plan is empty.
 */
public record ReplicaPlan(List<Open> open, List<Delete> delete) {
  /**
   * @param founders the first voters, if this node's disk is one of them; otherwise empty
   * @param isNew whether the node founds the group. Otherwise a replica without data waits for the
   *     group's leader
   */
  public record Open(
      int group, String name, GroupKind kind, List<Integer> founders, boolean isNew) {}

  /**
   * @param incarnation of the replica; 0 = whichever the node has
   */
  public record Delete(int group, long incarnation) {}

  /**
   * @param node its id, the incarnation of its folder, and all its open replicas
   * @param stored the groups that have data on the node, open or not
   * @param joins groups that an operator has told the node to host, whether it is a member or not
   */
  public static ReplicaPlan of(
      ClusterState state, NodeStatus node, Set<Integer> stored, Set<Integer> joins) {
    SortedMap<Integer, ReplicaStatus> replicas = new TreeMap<>();
    node.getReplicasList().forEach(replica -> replicas.put(replica.getGroup(), replica));
    List<Open> open = new ArrayList<>();
    List<Delete> delete = new ArrayList<>();
    for (GroupSpec spec : state.specs().values()) {
      int group = spec.getId();
      ReplicaStatus replica = replicas.get(group);
      boolean wanted = joins.contains(group) || isWanted(state, spec, node.getNode());
      if (spec.getState() == GroupState.GROUP_STATE_REMOVED) {
        if (replica != null || stored.contains(group)) {
          delete.add(new Delete(group, 0));
        }
      } else if (replica == null) {
        // An unwanted replica is opened too: only its own log tells whether it may be deleted.
        if (wanted || stored.contains(group)) {
          open.add(opening(spec, node.getNode(), node.getIncarnation()));
        }
      } else if (replica.getMembersCount() == 0
          && replica.getTerm() == 0
          && opening(spec, node.getNode(), node.getIncarnation()).isNew()) {
        // The node has opened it from its cluster file, and waits for a leader.
        open.add(opening(spec, node.getNode(), node.getIncarnation()));
      } else if (!wanted && isRemovalCommitted(state.groups().get(group), replica)) {
        delete.add(new Delete(group, replica.getIncarnation()));
      }
    }
    return new ReplicaPlan(open, delete);
  }

  /**
   * How a node opens a group.
   *
   * @param incarnation of the node's folder. A wiped disk has another one, so it cannot found the
   *     group a second time (H50)
   */
  public static Open opening(GroupSpec spec, int node, long incarnation) {
    boolean founder =
        spec.getFoundersList().stream()
            .anyMatch(named -> named.getNode() == node && named.getIncarnation() == incarnation);
    return new Open(
        spec.getId(),
        spec.getName(),
        spec.getKind(),
        founder ? spec.getFoundersList().stream().map(Founder::getNode).toList() : List.of(),
        founder && spec.getState() == GroupState.GROUP_STATE_FOUNDING);
  }

  private static boolean isWanted(ClusterState state, GroupSpec spec, int node) {
    return spec.getReplicaMove().getTo() == node
        || state.members(spec.getId()).stream().anyMatch(member -> member.getNode() == node)
        || (spec.getState() == GroupState.GROUP_STATE_FOUNDING
            && spec.getFoundersList().stream().anyMatch(founder -> founder.getNode() == node));
  }

  private static boolean isRemovalCommitted(@Nullable GroupLayout group, ReplicaStatus replica) {
    // Members at index 0 are the cluster file's. No leader has committed them, and the migration
    // from format 1 may have founded the group on other nodes.
    return group != null
        && (group.getMembers().getIndex() > 0 || replica.getMembersCount() == 0)
        && !isOlder(group.getMembers(), replica.getMembershipTerm(), replica.getMembershipIndex());
  }

  /** Whether the members are from before this position of their group's log. */
  static boolean isOlder(Members members, long term, long index) {
    return members.getTerm() < term || (members.getTerm() == term && members.getIndex() < index);
  }

  public boolean isEmpty() {
    return open.isEmpty() && delete.isEmpty();
  }
}
