package dev.flotilla.control.restart;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * The status reports of the voters of a healthy group g1, led by n1. Tests modify them to simulate
 * problems.
 */
final class RestartScene {
  static final long INDEX = 50_000;

  final Map<Integer, NodeStatus.Builder> nodes = new TreeMap<>();
  final Set<Integer> down = new TreeSet<>();
  long nowMillis = 1_000_000;

  RestartScene(int voters) {
    for (int id = 1; id <= voters; id++) {
      NodeStatus.Builder node =
          NodeStatus.newBuilder().setNode(id).setName("n" + id).setPid(7).setUptimeMillis(60_000);
      ReplicaStatus.Builder replica =
          node.addReplicasBuilder()
              .setGroup(1)
              .setGroupName("g1")
              .setRole(id == 1 ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
              .setTerm(4)
              .setLeader(1)
              .setLastIndex(INDEX)
              .setCommitIndex(INDEX)
              .setAppliedIndex(INDEX)
              .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
              .setMembershipSettled(true);
      for (int member = 1; member <= voters; member++) {
        replica.addMembersBuilder().setNode(member).setAddress("h:" + member).setVoter(true);
        if (id == 1 && member != 1) {
          replica.addPeersBuilder().setNode(member).setState("replicate").setMatchIndex(INDEX);
        }
      }
      nodes.put(id, node);
    }
  }

  ReplicaStatus.Builder replica(int node) {
    return nodes.get(node).getReplicasBuilder(0);
  }

  /** What the leader knows of a follower. */
  PeerProgress.Builder peer(int node) {
    return replica(1).getPeersBuilder(node - 2);
  }

  ClusterView view() {
    Map<String, NodeAnswer> answers = new TreeMap<>();
    nodes.forEach((id, status) ->
        answers.put(
            "h:" + id,
            down.contains(id)
                ? NodeAnswer.Unreachable.DOWN
                : new NodeAnswer.Answered(status.build())));
    List<GroupView.Member> members =
        IntStream.rangeClosed(1, nodes.size())
            .mapToObj(id -> new GroupView.Member(id, "h:" + id))
            .toList();
    return ClusterView.of(
        ClusterView.EMPTY,
        nowMillis,
        List.of(new GroupView(1, "g1", GroupKind.KV, members)),
        answers);
  }
}
