package dev.flotilla.raft.transport;

import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;

/** Converts the memberships that a node's replicas know into the form that clients get. */
public final class CurrentMembers {
  private CurrentMembers() {}

  /** Returns the configured layout, updated with the members that the node's replicas know. */
  static ClusterLayout addTo(ClusterLayout layout, NodeStatus status) {
    ClusterLayout.Builder current = layout.toBuilder();
    for (GroupLayout.Builder group : current.getGroupsBuilderList()) {
      for (ReplicaStatus replica : status.getReplicasList()) {
        if (replica.getGroup() == group.getId() && replica.getMembersCount() > 0) {
          group.setMembers(of(status.getNode(), replica));
        }
      }
    }
    return current.build();
  }

  /** Returns the members according to a replica on node {@code self}. */
  public static Members of(int self, ReplicaStatus replica) {
    Members.Builder members =
        Members.newBuilder()
            .setTerm(replica.getMembershipTerm())
            .setIndex(replica.getMembershipIndex());
    boolean includesSelf = false;
    for (MemberStatus member : replica.getMembersList()) {
      includesSelf |= member.getNode() == self;
      members.addMembers(
          Member.newBuilder()
              .setNode(member.getNode())
              .setAddress(member.getAddress())
              .setVoter(member.getVoter()));
    }
    if (!includesSelf && replica.getRole() == Role.ROLE_LEADER) {
      // A leader serves requests until its own removal is committed.
      members.addMembers(Member.newBuilder().setNode(self));
    }
    return members.build();
  }
}
