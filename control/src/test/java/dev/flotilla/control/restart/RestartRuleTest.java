package dev.flotilla.control.restart;

import static dev.flotilla.control.restart.RestartScene.INDEX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.proto.control.v1.Restart;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class RestartRuleTest {
  private RestartScene scene = new RestartScene(3);
  private ClusterState state = new FakeCluster(1, 4).state;

  private List<String> obstacles(int node) {
    return new RestartRule(scene.view()).obstacles(node, state, false);
  }

  @Test
  void anyNodeOfAHealthyGroupMayStopAlsoUnderLoad() {
    scene.peer(3).setMatchIndex(INDEX - 100);
    scene.replica(3).setAppliedIndex(INDEX - 200);

    assertThat(List.of(1, 2, 3)).allSatisfy(node -> assertThat(obstacles(node)).isEmpty());
  }

  @Test
  void aVoterCountsOnlyIfItAnswersVotesAndHasCaughtUp() {
    // n3 has only just gone down, so the leader still reports no lag.
    assertN3("does not answer", it -> it.down.add(3));
    assertN3("has failed", it -> it.replica(3).setRole(Role.ROLE_FAILED));
    assertN3("has a full disk", it -> it.nodes.get(3).setDiskFull(true));
    assertN3(
        "does not vote yet",
        it -> it.replica(3).setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_REPLACED));
    assertN3("is behind", it -> it.peer(3).setMatchIndex(INDEX - 1_001));
    assertN3("is behind", it -> it.replica(3).setAppliedIndex(INDEX - 1_001));
    assertN3("is behind", it -> it.peer(3).setState("snapshot").setMatchIndex(INDEX - 5));
    assertN3("is behind", it -> it.peer(3).setState("probe").setMatchIndex(INDEX - 5));
    assertN3("is behind", it -> it.replica(3).setLeader(0));
    assertN3("is behind", it -> it.replica(3).setTerm(3));
  }

  private void assertN3(String lack, Consumer<RestartScene> spoil) {
    scene = new RestartScene(3);
    spoil.accept(scene);
    assertThat(obstacles(2)).containsExactly("g1 would lose its majority: n3 " + lack);
    assertThat(obstacles(3)).as("restarting n3 itself may help").isEmpty();
  }

  @Test
  void fiveVotersAllowARestartWithOneNodeDownButNotWithTwo() {
    scene = new RestartScene(5);
    scene.down.add(5);
    assertThat(obstacles(2)).isEmpty();

    scene.down.add(4);
    assertThat(obstacles(2)).singleElement().asString().contains("n4", "n5");
  }

  @Test
  void aLeaderlessGroupBlocksRestartsOfItsOwnNodesOnly() {
    scene.replica(1).setRole(Role.ROLE_CANDIDATE);

    assertThat(obstacles(2)).containsExactly("g1 has no leader");
    assertThat(obstacles(4)).isEmpty();
  }

  @Test
  void aChangeOfMembersGoesFirstUnlessTheNodeIsDown() {
    scene.replica(1).setMembershipSettled(false);
    assertThat(obstacles(2)).containsExactly("the members of g1 are changing");

    scene.replica(1).setMembershipSettled(true);
    ReplicaMove move = ReplicaMove.newBuilder().setFrom(3).setTo(4).build();
    state =
        new StateChange(state)
            .put(state.groupSpecs().get(1).toBuilder().setReplicaMove(move).build())
            .result();
    assertThat(obstacles(2)).containsExactly("the members of g1 are changing");

    scene.down.add(2);
    assertThat(obstacles(2)).isEmpty();
  }

  @Test
  void twoVotersCannotSpareOneUnlessDowntimeIsAllowed() {
    scene = new RestartScene(2);
    assertThat(obstacles(1)).containsExactly("g1 has too few voters to spare one");
    assertThat(new RestartRule(scene.view()).obstacles(1, state, true)).isEmpty();

    scene.peer(2).setMatchIndex(0);
    assertThat(new RestartRule(scene.view()).obstacles(1, state, true)).isNotEmpty();
  }

  @Test
  void aNodeIsBackOnceANewProcessHasCaughtUpEvenWithTheSameProcessId() {
    Restart restart =
        Restart.newBuilder()
            .setNode(2)
            .setStartedAtMillis(scene.nowMillis)
            .setPid(7)
            .setUptimeMillis(60_000)
            .build();
    scene.nowMillis += 300_000;
    scene.nodes.get(2).setUptimeMillis(359_000);
    assertThat(whyNotBack(restart)).contains("still runs its old process");

    scene.down.add(2);
    assertThat(whyNotBack(restart)).contains("does not answer");

    scene.down.clear();
    scene.nodes.get(2).setUptimeMillis(290_000);
    scene.replica(2).setAppliedIndex(10);
    assertThat(whyNotBack(restart)).contains("is behind in g1");

    scene.replica(2).setAppliedIndex(INDEX);
    assertThat(whyNotBack(restart)).isEmpty();
  }

  private Optional<String> whyNotBack(Restart restart) {
    return new RestartRule(scene.view()).incompleteReason(restart);
  }
}
