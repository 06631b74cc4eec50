package dev.flotilla.control.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClusterViewTest {
  private static final GroupView G1 =
      new GroupView(
          1,
          "g1",
          GroupKind.KV,
          null,
          0,
          5_461,
          IntStream.rangeClosed(1, 3)
              .mapToObj(node -> new GroupView.Member(node, "a:" + node))
              .toList());

  private final Map<String, NodeAnswer> answers = new LinkedHashMap<>();

  private static ReplicaStatus.Builder replica(Role role, long term, long last) {
    return ReplicaStatus.newBuilder()
        .setGroup(1)
        .setGroupName("g1")
        .setRole(role)
        .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
        .setTerm(term)
        .setLastIndex(last)
        .setCommitIndex(last)
        .setAppliedIndex(last);
  }

  private static PeerProgress peer(int node, long match, long sinceContactMillis) {
    return PeerProgress.newBuilder()
        .setNode(node)
        .setMatchIndex(match)
        .setSinceContactMillis(sinceContactMillis)
        .build();
  }

  private static MemberStatus voter(int node) {
    return MemberStatus.newBuilder().setNode(node).setAddress("a:" + node).setVoter(true).build();
  }

  private void answers(int node, ReplicaStatus.Builder replica) {
    answers.put(
        "a:" + node,
        new NodeAnswer.Answered(
            NodeStatus.newBuilder()
                .setNode(node)
                .setName("n" + node)
                .setCluster("c1")
                .addReplicas(replica)
                .build()));
  }

  private void silent(int node) {
    answers.put("a:" + node, NodeAnswer.Unreachable.TIMED_OUT);
  }

  private ClusterView view() {
    return ClusterView.of(ClusterView.EMPTY, 1, List.of(G1), answers);
  }

  private Group group() {
    return view().groups().getFirst();
  }

  @Test
  void aHealthyGroupHasALeaderAndAllItsVoters() {
    answers(
        1, replica(Role.ROLE_LEADER, 4, 100).addPeers(peer(2, 100, 7)).addPeers(peer(3, 60, 9)));
    answers(2, replica(Role.ROLE_FOLLOWER, 4, 99));
    answers(3, replica(Role.ROLE_FOLLOWER, 4, 60));
    Group group = group();
    assertThat(group.leader()).isNotNull();
    assertThat(group.leader().node().name()).isEqualTo("n1");
    assertThat(group.term()).isEqualTo(4);
    assertThat(group.missingVoters()).isEmpty();
    assertThat(group.acceptsWrites()).isTrue();
    assertThat(group.members()).extracting(Member::lag).containsExactly(0L, 0L, 40L);
    assertThat(group.members()).extracting(Member::sinceContactMillis).containsExactly(0L, 7L, 9L);
    assertThat(view().cluster()).isEqualTo("c1");
  }

  @Test
  void aNewGroupOnOldNodesIsWithoutALeaderOnlySinceItAppeared() {
    NodeStatus.Builder node = NodeStatus.newBuilder().setNode(1).setUptimeMillis(50_000);
    answers.put("a:1", new NodeAnswer.Answered(node.build()));
    ClusterView before = ClusterView.of(ClusterView.EMPTY, 60_000, List.of(), answers);
    ClusterView now = ClusterView.of(before, 60_500, List.of(G1), answers);
    assertThat(now.groups().getFirst().sinceMillis()).isEqualTo(60_000);
  }

  @Test
  void theLeaderWithTheHigherTermIsShown() {
    answers(1, replica(Role.ROLE_LEADER, 4, 100));
    answers(2, replica(Role.ROLE_LEADER, 5, 101));
    answers(3, replica(Role.ROLE_FOLLOWER, 5, 101));
    assertThat(group().leader()).isEqualTo(group().member(2).orElseThrow());
    assertThat(group().term()).isEqualTo(5);
  }

  @Test
  void aSilentNodeKeepsItsLastValuesAndTheTimeItFellSilent() {
    answers(1, replica(Role.ROLE_LEADER, 4, 100));
    answers(2, replica(Role.ROLE_FOLLOWER, 4, 100));
    answers(3, replica(Role.ROLE_FOLLOWER, 4, 100));
    ClusterView before = view();
    silent(1);
    answers(3, replica(Role.ROLE_CANDIDATE, 5, 100));
    ClusterView lost = ClusterView.of(before, 2, List.of(G1), answers);
    Group group = lost.groups().getFirst();
    assertThat(group.leader()).isNull();
    assertThat(group.hasQuorum()).isTrue();
    assertThat(group.acceptsWrites()).isFalse();
    assertThat(group.members())
        .extracting(Member::state)
        .containsExactly(State.UNREACHABLE, State.FOLLOWER, State.CANDIDATE);
    assertThat(group.members().getFirst().problem()).isEqualTo("does not answer");
    assertThat(group.members().getFirst().replica().getCommitIndex()).isEqualTo(100);
    assertThat(lost.events())
        .extracting(ClusterEvent::text)
        .containsExactly("n1 does not answer", "g1 has no leader that answers");
    ClusterView later = ClusterView.of(lost, 3, List.of(G1), answers);
    assertThat(later.node(1).orElseThrow().sinceMillis()).isEqualTo(2);
    assertThat(later.events()).isEmpty();
  }

  @Test
  void aGroupWithoutAQuorumReportsItsShortfallAndMissingVoters() {
    answers(1, replica(Role.ROLE_FOLLOWER, 4, 100));
    silent(2);
    silent(3);
    Group group = group();
    assertThat(group.hasQuorum()).isFalse();
    assertThat(group.quorumShortfall()).isEqualTo(1);
    assertThat(group.missingVoters())
        .extracting(member -> member.node().id())
        .containsExactly(2, 3);
    assertThat(group.members().getLast().lag()).isNull();
  }

  @Test
  void aFailedReplicaDoesNotCountAndSaysWhy() {
    answers(1, replica(Role.ROLE_FAILED, 4, 100).setFailure("the core failed"));
    answers(
        2,
        replica(Role.ROLE_LEARNER, 4, 1)
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_JOINING));
    answers.put("a:3", new NodeAnswer.Answered(NodeStatus.newBuilder().setNode(3).build()));
    Group group = group();
    assertThat(group.missingVoters()).hasSize(3);
    assertThat(group.members())
        .extracting(Member::state)
        .containsExactly(State.FAILED, State.JOINING, State.JOINING);
    assertThat(group.members().getFirst().problem()).isEqualTo("the core failed");
  }

  @Test
  void membersComeFromTheLeaderAndOtherReplicasAreListedSeparately() {
    answers(
        2,
        replica(Role.ROLE_LEADER, 6, 10)
            .addMembers(voter(2))
            .addMembers(voter(3))
            .addMembers(voter(4))
            .setMembershipSettled(true));
    answers(1, replica(Role.ROLE_FOLLOWER, 5, 9).addMembers(voter(1)).addMembers(voter(2)));
    answers(
        5,
        replica(Role.ROLE_LEARNER, 0, 0)
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_JOINING));
    Group group = group();
    assertThat(group.members()).extracting(member -> member.node().id()).containsExactly(2, 3, 4);
    assertThat(group.others())
        .extracting(member -> member.node().name() + " " + member.state())
        .containsExactly("n1 REMOVED", "n5 JOINING");
    assertThat(group.changing()).isFalse();
  }

  @Test
  void withoutALeaderTheNewestMembershipCounts() {
    answers(1, replica(Role.ROLE_FOLLOWER, 5, 9).addMembers(voter(1)).setMembershipTerm(3));
    answers(
        2,
        replica(Role.ROLE_FOLLOWER, 5, 9)
            .addMembers(voter(2))
            .addMembers(voter(3))
            .setMembershipTerm(4));
    assertThat(group().members()).extracting(member -> member.node().id()).containsExactly(2, 3);
  }

  @Test
  void anUnknownAddressThatIsSilentMayHideAGroup() {
    answers(1, replica(Role.ROLE_LEADER, 5, 9).addMembers(voter(1)).addMembers(voter(2)));
    silent(2);
    silent(9);
    ClusterView view = ClusterView.of(ClusterView.EMPTY, 1, List.of(), answers);
    assertThat(view.nodes()).extracting(ClusterView.Node::id).containsExactly(0, 1, 2);
    assertThat(view.groups().getFirst().name()).isEqualTo("g1");
  }

  @Test
  void nodeEventsAreSortedByTimeAndFollowerEventsAreOmitted() {
    NodeStatus.Builder node = NodeStatus.newBuilder().setNode(1).setName("n1");
    node.addEvents(event(20, EventKind.EVENT_KIND_LEADER, "n1 leads g1"));
    node.addEvents(event(10, EventKind.EVENT_KIND_CAMPAIGN, "n1 asks for votes"));
    node.addEvents(event(15, EventKind.EVENT_KIND_FOLLOWER, "n1 follows n2"));
    answers.put("a:1", new NodeAnswer.Answered(node.build()));
    assertThat(view().events())
        .extracting(ClusterEvent::text)
        .containsExactly("n1 asks for votes", "n1 leads g1");
  }

  private static NodeEvent event(long atMillis, EventKind kind, String text) {
    return NodeEvent.newBuilder().setAtMillis(atMillis).setKind(kind).setText(text).build();
  }
}
