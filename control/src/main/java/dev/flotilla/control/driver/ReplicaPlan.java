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
 * The replicas that a node must open and delete to match the cluster state in the metadata group.
 * Nodes act on that state alone; there is no RPC that creates a group.
 *
 * <p>A node hosts a group if it is a member, a founder, or the destination of a replica move. It
 * deletes a replica when the group is removed, or when the cluster state has a committed membership
 * that excludes the node. That membership must be at least as new as the replica's own, or a stale
 * state from before the node joined would delete a voter.
 */
public record ReplicaPlan(List<Open> open, List<Delete> delete) {
  /**
   * A replica to open.
   *
   * @param founders the initial voters if this node, with its current data directory, is one of
   *     them; otherwise empty
   * @param isNew whether the node bootstraps the group. If not, a replica without data waits for
   *     the group's leader
   */
  public record Open(
      int group, String name, GroupKind kind, List<Integer> founders, boolean isNew) {}

  /** A replica to delete. An incarnation of 0 matches any instance. */
  public record Delete(int group, long incarnation) {}

  /**
   * Computes the plan for a node.
   *
   * @param stored the groups that have data on the node, whether open or not
   * @param groupsToJoin the groups that an operator has told the node to host, even as a non-member
   */
  public static ReplicaPlan of(
      ClusterState state, NodeStatus node, Set<Integer> stored, Set<Integer> groupsToJoin) {
    SortedMap<Integer, ReplicaStatus> replicas = new TreeMap<>();
    node.getReplicasList().forEach(replica -> replicas.put(replica.getGroup(), replica));
    List<Open> open = new ArrayList<>();
    List<Delete> delete = new ArrayList<>();
    for (GroupSpec spec : state.groupSpecs().values()) {
      int group = spec.getId();
      ReplicaStatus replica = replicas.get(group);
      boolean wanted = groupsToJoin.contains(group) || isWanted(state, spec, node.getNode());
      if (spec.getState() == GroupState.GROUP_STATE_REMOVED) {
        if (replica != null || stored.contains(group)) {
          delete.add(new Delete(group, 0));
        }
      } else if (replica == null) {
        // An unwanted replica is opened too, because only its log shows whether it may be deleted.
        if (wanted || stored.contains(group)) {
          open.add(planOpen(spec, node.getNode(), node.getIncarnation()));
        }
      } else if (replica.getMembersCount() == 0
          && replica.getTerm() == 0
          && planOpen(spec, node.getNode(), node.getIncarnation()).isNew()) {
        // The node must bootstrap the group, but has already opened an empty replica because its
        // configuration file lists the group. That replica only waits for a leader, so open it
        // again as new.
        open.add(planOpen(spec, node.getNode(), node.getIncarnation()));
      } else if (!wanted && isRemovalCommitted(state.groups().get(group), replica)) {
        delete.add(new Delete(group, replica.getIncarnation()));
      }
    }
    return new ReplicaPlan(open, delete);
  }

  /**
   * Returns the parameters with which a node opens its replica of a group. A wiped disk gets a new
   * incarnation, so it cannot bootstrap the group a second time (H50).
   */
  public static Open planOpen(GroupSpec spec, int node, long incarnation) {
    boolean founder =
        spec.getFoundersList().stream()
            .anyMatch(listed -> listed.getNode() == node && listed.getIncarnation() == incarnation);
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
    // A membership at index 0 was copied from the configuration file, and proves no removal: a
    // group that is older than the metadata group may have added members that the file lacks. Such
    // a membership therefore deletes only a replica that knows no members.
    return group != null
        && (group.getMembers().getIndex() > 0 || replica.getMembersCount() == 0)
        && !isOlder(group.getMembers(), replica.getMembershipTerm(), replica.getMembershipIndex());
  }

  /** Returns whether the membership precedes the given position in its group's log. */
  static boolean isOlder(Members members, long term, long index) {
    return members.getTerm() < term || (members.getTerm() == term && members.getIndex() < index);
  }

  public boolean isEmpty() {
    return open.isEmpty() && delete.isEmpty();
  }
}
