package dev.flotilla.control.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class FinalizationTest implements StateStore {
  private static final List<RingGroup> RING =
      List.of(new RingGroup(1, "g1", 1), new RingGroup(2, "g2", 1));
  private static final List<GroupView.Member> MEMBERS =
      List.of(
          new GroupView.Member(1, "a:1"),
          new GroupView.Member(2, "a:2"),
          new GroupView.Member(3, "a:3"));
  private static final Layout LAYOUT =
      new Layout(
          "c",
          Ring.table(RING, 1),
          RING.stream()
              .map(on -> new GroupView(on.id(), on.name(), GroupKind.KV, MEMBERS))
              .toList());

  private final Map<Integer, NodeStatus.Builder> nodes =
      new TreeMap<>(Map.of(1, node(1), 2, node(2), 3, node(3)));
  private final List<String> steps = new ArrayList<>();
  private ClusterState state = atLevel(8);
  private int failingDisk;

  @Test
  void everyFolderIsRaisedBeforeTheLevelAndARepetitionFinishesTheJob() {
    failingDisk = 2;
    assertThat(run(false)).isEqualTo(new Finalization.Interrupted(List.of("n2: disk full")));
    assertThat(state.featureLevel()).isEqualTo(8);

    failingDisk = 0;
    assertThat(run(false)).isEqualTo(new Finalization.Done(true));
    assertThat(run(false)).isEqualTo(new Finalization.Done(false));
    assertThat(steps).containsExactly("n1", "n3", "n2", "meta");
    assertThat(state.featureLevel()).isEqualTo(9);
  }

  @Test
  void anOldOrUnreachableNodeBlocksFinalizationEvenWithForce() {
    nodes.get(2).setNewestLevel(8);
    nodes.remove(3);
    assertThat(run(true))
        .isEqualTo(new Finalization.Refused(List.of("n2 runs release 0.7", "n3 does not answer")));
    assertThat(steps).isEmpty();
  }

  @Test
  void theLevelRisesOnlyWhenNoProcessRunsAnEarlierRelease() {
    nodes.get(2).setNewestLevel(8);
    nodes.get(3).addBalancersBuilder().setAddress("b:9").getProgramBuilder().setNewestLevel(8);
    assertThat(run(false))
        .isEqualTo(
            new Finalization.Refused(
                List.of("n2 runs release 0.7", "the balancer at b:9 runs release 0.7")));
    assertThat(steps).isEmpty();

    nodes.get(2).setNewestLevel(9);
    nodes.get(3).clearBalancers();
    assertThat(run(false)).isEqualTo(new Finalization.Done(true));
    assertThat(steps).containsExactly("n1", "n2", "n3", "meta");
    assertThat(state.featureLevel()).isEqualTo(9);
  }

  @Test
  void theCommonLevelIsThatOfTheOldestNodeAndAtMostOurs() {
    nodes.values().forEach(node -> node.setNewestLevel(10));
    assertThat(report().commonLevel()).isEqualTo(9);
    nodes.get(2).setNewestLevel(8);
    assertThat(report().commonLevel()).isEqualTo(8);
  }

  @Test
  void oldDataIsNotFinalizedBeforeItHasTheMinimumLevel() {
    state = atLevel(7);
    assertThat(run(true)).isInstanceOf(Finalization.Refused.class);
    assertThat(steps).isEmpty();
  }

  private static ClusterState atLevel(int level) {
    return new StateChange(
            new InitialClusterState(LAYOUT, RING, Settings.getDefaultInstance(), List.of()).state())
        .put(ClusterState.levelRecord(level))
        .result();
  }

  @Test
  void anOldBalancerNeedsForce() {
    nodes.get(3).addBalancersBuilder().setAddress("b:9").getProgramBuilder().setNewestLevel(8);
    assertThat(run(false))
        .isEqualTo(new Finalization.Refused(List.of("the balancer at b:9 runs release 0.7")));
    assertThat(steps).isEmpty();
    assertThat(run(true)).isEqualTo(new Finalization.Done(true));
  }

  private Finalization.Result run(boolean force) {
    return new Finalization(this, this::raise).run(report(), force).join();
  }

  private UpgradeReport report() {
    Map<String, NodeAnswer> answers = new TreeMap<>();
    for (GroupView.Member member : MEMBERS) {
      NodeStatus.Builder status = nodes.get(member.node());
      answers.put(
          member.address(),
          status == null ? NodeAnswer.Unreachable.DOWN : new NodeAnswer.Answered(status.build()));
    }
    return new UpgradeReport(ClusterView.of(ClusterView.EMPTY, 1, LAYOUT.groups(), answers));
  }

  private CompletableFuture<Optional<String>> raise(ClusterView.Node node, int format) {
    if (node.id() == failingDisk) {
      return CompletableFuture.completedFuture(Optional.of("disk full"));
    }
    nodes.get(node.id()).setFormat(format);
    steps.add(node.name());
    return CompletableFuture.completedFuture(Optional.empty());
  }

  @Override
  public CompletableFuture<ClusterState> read() {
    return CompletableFuture.completedFuture(state);
  }

  @Override
  public CompletableFuture<OptionalLong> commit(StateChange change) {
    steps.add("meta");
    state = change.result();
    return CompletableFuture.completedFuture(OptionalLong.of(state.revision()));
  }

  private static NodeStatus.Builder node(int id) {
    NodeStatus.Builder node =
        NodeStatus.newBuilder()
            .setNode(id)
            .setName("n" + id)
            .setCluster("c")
            .setNewestLevel(9)
            .setFormat(8)
            .setLevel(8);
    for (RingGroup group : RING) {
      ReplicaStatus.Builder replica =
          node.addReplicasBuilder()
              .setGroup(group.id())
              .setGroupName(group.name())
              .setRole(id == 1 ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
              .setTerm(1)
              .setLeader(1)
              .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
              .setMembershipSettled(true);
      MEMBERS.forEach(member ->
          replica.addMembers(
              MemberStatus.newBuilder()
                  .setNode(member.node())
                  .setAddress(member.address())
                  .setVoter(true)));
    }
    return node;
  }
}
