package dev.flotilla.control.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.control.v1.Founder;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ReplicaPlanTest {
  private static final int NODE = 4;
  private static final long DISK = 0x44;
  private static final int GROUP = 2;
  private static final long REPLICA = 0x77;

  private static ClusterState state(GroupSpec.Builder spec, long term, long index, int... nodes) {
    List<RingGroup> ring = List.of(new RingGroup(1, "g1", 1));
    GroupView first = new GroupView(1, "g1", GroupKind.KV, List.of(new GroupView.Member(1, "a:1")));
    Layout layout = new Layout("test", Ring.table(ring, 1), List.of(first));
    Members.Builder members = Members.newBuilder().setTerm(term).setIndex(index);
    for (int node : nodes) {
      members.addMembers(Member.newBuilder().setNode(node).setVoter(true));
    }
    return new StateChange(
            new InitialClusterState(layout, ring, Settings.getDefaultInstance(), List.of()).state())
        .put(spec.build())
        .put(GroupLayout.newBuilder().setId(GROUP).setName("g2").setMembers(members).build())
        .result();
  }

  private static GroupSpec.Builder spec(GroupState state) {
    return GroupSpec.newBuilder()
        .setId(GROUP)
        .setName("g2")
        .setState(state)
        .addFounders(Founder.newBuilder().setNode(1).setIncarnation(0x11))
        .addFounders(Founder.newBuilder().setNode(NODE).setIncarnation(DISK));
  }

  private static ReplicaPlan ofEmptyNode(ClusterState state, long disk) {
    NodeStatus node = NodeStatus.newBuilder().setNode(NODE).setIncarnation(disk).build();
    return ReplicaPlan.of(state, node, Set.of(), Set.of());
  }

  private static ReplicaPlan ofReplicaAt(
      ClusterState state, long term, long index, Set<Integer> joins) {
    ReplicaStatus.Builder replica =
        ReplicaStatus.newBuilder()
            .setGroup(GROUP)
            .setIncarnation(REPLICA)
            .setMembershipTerm(term)
            .setMembershipIndex(index);
    NodeStatus node = NodeStatus.newBuilder().setNode(NODE).addReplicas(replica).build();
    return ReplicaPlan.of(state, node, Set.of(GROUP), joins);
  }

  @Test
  void onlyTheRecordedDiskBootstrapsAGroupAndOnlyWhileItIsFounding() {
    ClusterState founding = state(spec(GroupState.GROUP_STATE_FOUNDING), 0, 0, 1, NODE);
    ReplicaPlan.Open founder = ofEmptyNode(founding, DISK).open().getFirst();
    assertThat(founder.isNew()).isTrue();
    assertThat(founder.founders()).containsExactly(1, NODE);

    ReplicaPlan.Open wiped = ofEmptyNode(founding, DISK + 1).open().getFirst();
    assertThat(wiped.isNew()).isFalse();
    assertThat(wiped.founders()).isEmpty();

    ClusterState active = state(spec(GroupState.GROUP_STATE_ACTIVE), 1, 2, 1, NODE);
    assertThat(ofEmptyNode(active, DISK).open().getFirst().isNew()).isFalse();
  }

  @Test
  void theTargetOfAMoveOpensAReplicaAndKeepsItUntilTheMoveIsGivenUp() {
    GroupSpec.Builder spec = spec(GroupState.GROUP_STATE_ACTIVE);
    ClusterState idle = state(spec, 1, 9, 1);
    ClusterState moving =
        state(spec.setReplicaMove(ReplicaMove.newBuilder().setFrom(1).setTo(NODE)), 1, 9, 1);
    assertThat(ofEmptyNode(idle, DISK).isEmpty()).isTrue();
    assertThat(ofEmptyNode(moving, DISK).open())
        .map(ReplicaPlan.Open::group)
        .containsExactly(GROUP);
    assertThat(ofReplicaAt(moving, 0, 0, Set.of()).isEmpty()).isTrue();
    assertThat(ofReplicaAt(idle, 0, 0, Set.of()).delete()).hasSize(1);
  }

  @Test
  void aReplicaIsDeletedOnlyForAMembershipThatIsNotOlderThanItsOwn() {
    ClusterState without = state(spec(GroupState.GROUP_STATE_ACTIVE), 3, 20, 1);
    assertThat(ofReplicaAt(without, 3, 20, Set.of()).delete())
        .containsExactly(new ReplicaPlan.Delete(GROUP, REPLICA));
    assertThat(ofReplicaAt(without, 2, 25, Set.of()).delete()).as("of a deposed leader").hasSize(1);
    assertThat(ofReplicaAt(without, 3, 21, Set.of()).isEmpty()).as("added again").isTrue();
    assertThat(ofReplicaAt(without, 0, 0, Set.of(GROUP)).isEmpty()).as("told to join").isTrue();
  }

  @Test
  void aFounderMissingFromTheClusterFilesMembersIsNotDeleted() {
    // The migration from format 1 bootstraps a group on different nodes than the cluster file
    // lists.
    ClusterState fromFile = state(spec(GroupState.GROUP_STATE_ACTIVE), 0, 0, 1, 3);
    NodeStatus.Builder node = NodeStatus.newBuilder().setNode(NODE);
    ReplicaStatus.Builder replica =
        node.addReplicasBuilder().setGroup(GROUP).setIncarnation(REPLICA);
    replica.addMembersBuilder().setNode(1).setVoter(true);
    replica.addMembersBuilder().setNode(NODE).setVoter(true);
    assertThat(ReplicaPlan.of(fromFile, node.build(), Set.of(GROUP), Set.of()).delete()).isEmpty();
  }

  @Test
  void aRemovedGroupIsDeletedWhetherItIsOpenOrNot() {
    ClusterState removed = state(spec(GroupState.GROUP_STATE_REMOVED), 3, 20, 1, NODE);
    ReplicaPlan.Delete any = new ReplicaPlan.Delete(GROUP, 0);
    assertThat(ofReplicaAt(removed, 9, 99, Set.of(GROUP)).delete()).containsExactly(any);
    NodeStatus closed = NodeStatus.newBuilder().setNode(NODE).build();
    assertThat(ReplicaPlan.of(removed, closed, Set.of(GROUP), Set.of()))
        .isEqualTo(new ReplicaPlan(List.of(), List.of(any)));
    assertThat(ofEmptyNode(removed, DISK).isEmpty()).isTrue();
  }
}
