package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestartCommandTest {
  @Test
  void theNextNodeMayStopWhenAllVotersAnswer() {
    assertThat(RestartCommand.problem(groupWithThird(State.FOLLOWER))).isEmpty();
  }

  @Test
  void aNodeThatJustStoppedIsNotBackBecauseItsLeaderHeardItAMomentAgo() {
    assertThat(RestartCommand.problem(groupWithThird(State.UNREACHABLE))).isEqualTo("g1 lacks n3");
  }

  private static Group groupWithThird(State state) {
    Member leader = member(1, State.LEADER);
    List<Member> members = List.of(leader, member(2, State.FOLLOWER), member(3, state));
    return new Group(1, "g1", GroupKind.KV, 0, leader, 1, 0, false, members, List.of());
  }

  /** A voter without lag, which the leader heard 300 ms ago. */
  private static Member member(int id, State state) {
    Node node =
        new Node(id, "n" + id, "h:" + id, state.isActive(), 0, "", NodeStatus.getDefaultInstance());
    ReplicaStatus replica = ReplicaStatus.newBuilder().setAppliedIndex(1).build();
    return new Member(node, state, replica, true, false, 0L, 300L);
  }
}
