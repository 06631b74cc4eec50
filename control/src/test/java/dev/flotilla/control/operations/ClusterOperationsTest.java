package dev.flotilla.control.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.operations.RefusedChange.Kind;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Pace;
import dev.flotilla.proto.control.v1.Resharding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ClusterOperationsTest {
  private static final ChangeOptions NOW = ChangeOptions.DEFAULT;
  private static final ChangeOptions DRY_RUN = new ChangeOptions(true);

  private final FakeCluster cluster = new FakeCluster(3, 9);
  private final ClusterOperations operations = cluster.operations;

  private void assertRefused(Supplier<CompletableFuture<?>> change, Kind kind, String reason) {
    long before = cluster.state.revision();
    assertThatThrownBy(() -> change.get().join())
        .cause()
        .isInstanceOfSatisfying(RefusedChange.class, e -> assertThat(e.kind()).isEqualTo(kind))
        .hasMessageContaining(reason);
    assertThat(cluster.state.revision()).as("nothing changes").isEqualTo(before);
  }

  private CompletableFuture<ChangeResult> add(String name, String... nodes) {
    return operations.addGroup(new NewGroup(name, "kv", 0, List.of(nodes)), NOW);
  }

  private GroupState stateOf(int group) {
    return cluster.state.groupSpecs().get(group).getState();
  }

  @Test
  void aNewGroupGoesToTheLeastLoadedNodesAndOnlyTakesSlots() {
    List.of(1, 2, 3).forEach(group -> cluster.bytes.put(group, 400L << 20));
    ChangeResult result = add("g4").join();

    assertThat(result.nodes()).as("n1 to n3 also have meta").containsExactly("n4", "n5", "n6");
    assertThat(stateOf(4)).isEqualTo(GroupState.GROUP_STATE_FOUNDING);
    assertThat(cluster.state.groupSpecs().get(4).getFounders(0).getIncarnation()).isEqualTo(104);
    assertThat(result.slots())
        .isEqualTo(cluster.state.eventualSlots().slotCount(4))
        .isBetween(3500, 4700);
    assertThat(result.bytes()).isBetween(250L << 20, 350L << 20);
    assertThat(cluster.state.slotMigrationEnabled()).isTrue();
    assertThat(cluster.state.desiredSlots().slotCount(4)).as("not before it is founded").isZero();
    assertThat(add("g5").join().nodes()).containsExactly("n7", "n8", "n9");
  }

  @Test
  void replicasAvoidAZoneAndAMachineThatTheGroupHas() {
    for (int id = 1; id <= 9; id++) {
      NodeSpec.Builder node = FakeCluster.node(id).toBuilder().setZone(id == 1 ? "a" : "b");
      operations.register(node.setAddress((id < 9 ? "shared" : "own") + ":" + id).build()).join();
    }
    assertThat(add("g4").join().nodes()).containsExactly("n1", "n4", "n9");
  }

  @Test
  void aDryRunReturnsTheSameResultAndChangesNothing() {
    long before = cluster.state.revision();
    ChangeResult dry = operations.addGroup(NewGroup.named("g4"), DRY_RUN).join();
    assertThat(cluster.state.revision()).isEqualTo(before);
    assertThat(dry.changed()).isFalse();
    assertThat(add("g4").join())
        .usingRecursiveComparison()
        .ignoringFields("dryRun", "changed")
        .isEqualTo(dry);
  }

  @Test
  void everyChangeMayBeRepeated() {
    List<Supplier<CompletableFuture<ChangeResult>>> changes =
        List.of(
            () -> add("g4"),
            () -> operations.setWeight("g1", 2, NOW),
            () -> operations.removeGroup("g2", false, NOW),
            () -> operations.removeGroup("g4", false, NOW),
            () -> operations.removeNode("n9", NOW),
            () -> operations.resumeNode("n9", NOW));
    for (Supplier<CompletableFuture<ChangeResult>> change : changes) {
      assertThat(change.get().join().changed()).isTrue();
      long revision = cluster.state.revision();
      assertThat(change.get().join().changed()).isFalse();
      assertThat(cluster.state.revision()).isEqualTo(revision);
    }
  }

  @Test
  void addingADrainingGroupKeepsItAndARemovedIdIsNotUsedAgain() {
    operations.removeGroup("g2", false, NOW).join();
    assertThat(cluster.state.desiredSlots().slotCount(2)).isZero();
    assertThat(add("g2").join().slots()).isZero();
    assertThat(stateOf(2)).isEqualTo(GroupState.GROUP_STATE_ACTIVE);

    add("g4").join();
    operations.removeGroup("g4", false, NOW).join();
    add("g4").join();
    assertThat(stateOf(4)).isEqualTo(GroupState.GROUP_STATE_REMOVED);
    assertThat(cluster.state.groupNamed("g4").orElseThrow().getId()).isNotEqualTo(4);
  }

  @Test
  void concurrentRemovalsCannotRemoveTheLastGroup() {
    operations.removeGroup("g1", false, NOW).join();
    cluster.beforeCommit = () -> operations.removeGroup("g2", false, NOW).join();
    assertThatThrownBy(() -> operations.removeGroup("g3", false, NOW).join())
        .hasMessageContaining("last group");
    assertThat(stateOf(3)).isEqualTo(GroupState.GROUP_STATE_ACTIVE);
  }

  @Test
  void wrongRequestsAreRefused() {
    assertRefused(() -> add("a b"), Kind.INVALID, "A name has");
    assertRefused(() -> add("g4", "n1", "n1"), Kind.INVALID, "named twice");
    assertRefused(() -> add("g4", "n99"), Kind.NOT_FOUND, "no node n99");
    assertRefused(() -> add("g1", "n7"), Kind.CONFLICT, "in use");
    assertRefused(() -> add("meta"), Kind.CONFLICT, "in use");
    assertRefused(() -> operations.setWeight("g1", 101, NOW), Kind.INVALID, "from 1 to 100");
    assertRefused(() -> operations.setWeight("meta", 1, NOW), Kind.INVALID, "kind kv");
    assertRefused(() -> operations.removeGroup("g7", false, NOW), Kind.NOT_FOUND, "no group g7");
    assertRefused(() -> operations.removeGroup("meta", true, NOW), Kind.CONFLICT, "layout");
  }

  @Test
  void aChangeThatCannotFinishIsRefused() {
    cluster.down.addAll(List.of(4, 5));
    assertRefused(() -> add("g4"), Kind.CONFLICT, "only 1 of its 3 voters");
    assertRefused(() -> add("g4", "n4"), Kind.CONFLICT, "n4 does not answer");
    assertRefused(() -> operations.removeNode("n4", NOW), Kind.CONFLICT, "only 1 of its 3");
    cluster.down.addAll(List.of(3, 6, 7, 8, 9));
    assertRefused(() -> add("g4"), Kind.CONFLICT, "needs 3 nodes, but only 2");
    cluster.down.clear();
    cluster.bytes.put(1, 8L << 30);
    cluster.diskFree.put(8, 2L << 30);
    assertRefused(
        () -> operations.removeGroup("g1", false, NOW), Kind.CONFLICT, "n8 has too little");
  }

  @Test
  void aNodeWhoseReplicasHaveNowhereToGoStays() {
    ClusterOperations three = new FakeCluster(1, 3).operations;
    assertThatThrownBy(() -> three.removeNode("n3", NOW).join())
        .hasMessageContaining("nowhere to go");
  }

  @Test
  void aRemovalDoesNotTakeTheNodeThatAnEarlierOneNeeds() {
    ClusterOperations four = new FakeCluster(1, 4).operations;
    four.removeNode("n1", NOW).join();
    for (String next : List.of("n2", "n4")) {
      assertThatThrownBy(() -> four.removeNode(next, NOW).join())
          .hasMessageContaining("n1 is being removed");
    }
    four.register(FakeCluster.node(5)).join();
    assertThat(four.removeNode("n2", NOW).join().changed()).isTrue();
  }

  @Test
  void aNewKeyspaceDoesNotBecomeTheDefaultOne() {
    List<String> names = List.of("etcd100", "jobs7", "etcd3000", "events");
    for (String name : names) {
      operations.addGroup(new NewGroup(name, "mvcc", 0, List.of()), NOW).join();
      assertThat(firstKeyspace()).isEqualTo("etcd100");
    }
    for (String name : List.of("etcd100", "jobs7", "events")) {
      operations.removeGroup(name, true, NOW).join();
    }
    operations.addGroup(new NewGroup("later", "mvcc", 0, List.of()), NOW).join();
    assertThat(firstKeyspace()).isEqualTo("etcd3000");
  }

  /** Returns the name of the keyspace that clients use by default. */
  private String firstKeyspace() {
    return cluster.state.groups().values().stream()
        .filter(group -> group.getKind() == GroupKind.GROUP_KIND_MVCC)
        .filter(group -> group.getId() != FakeCluster.META)
        .findFirst()
        .orElseThrow()
        .getName();
  }

  @Test
  void aNewGroupAvoidsTheIdOfOneThatAnEditedClusterFileHasFounded() {
    cluster.strayReplicas.add(ReplicaStatus.newBuilder().setGroup(4).addVoters(9).build());
    cluster.strayReplicas.add(ReplicaStatus.newBuilder().setGroup(5).build());
    add("g4").join();
    add("g5").join();
    assertThat(cluster.state.groupNamed("g4").orElseThrow().getId()).isNotEqualTo(4);
    assertThat(cluster.state.groupNamed("g5").orElseThrow().getId())
        .as("a replica that only waits is founded with the others")
        .isEqualTo(5);
  }

  @Test
  void anMvccGroupIsRemovedOnlyWithItsData() {
    assertThat(
            operations.addGroup(new NewGroup("events", "mvcc", 0, List.of()), NOW).join().slots())
        .isZero();
    assertRefused(
        () -> operations.removeGroup("events", false, NOW), Kind.CONFLICT, "--delete-data");
    operations.removeGroup("events", true, NOW).join();
    assertThat(cluster.state.groupNamed("events")).isEmpty();
  }

  @Test
  void aMoveAlsoLetsADriverOfThePreviousReleaseRunIt() {
    cluster.apply(
        new StateChange(cluster.state)
            .put(ClusterLevel.newBuilder().setLevel(Levels.MINIMUM).build()));
    add("g4").join();
    assertThat(cluster.state.slotMigrationEnabled()).isTrue();
    assertThat(cluster.state.featureLevel()).isEqualTo(Levels.MINIMUM);
  }

  @Test
  void nothingChangesBelowTheMinimumLevel() {
    cluster.apply(new StateChange(cluster.state).delete(StateKeys.FEATURE_LEVEL));
    assertRefused(() -> add("g4"), Kind.CONFLICT, "upgrade its nodes first");
    assertThat(operations.overview().join().level()).isEqualTo(2);
  }

  @Test
  void aNodeRegistersOnceAndUnderOneName() {
    operations.register(FakeCluster.node(10)).join();
    long revision = cluster.state.revision();
    operations.register(FakeCluster.node(10)).join();
    assertThat(cluster.state.revision()).isEqualTo(revision);
    assertRefused(
        () -> operations.register(FakeCluster.node(10).toBuilder().setName("b10").build()),
        Kind.CONFLICT,
        "belongs to n10");
    assertRefused(
        () -> operations.register(FakeCluster.node(11).toBuilder().setName("n10").build()),
        Kind.CONFLICT,
        "with the id 10");
  }

  @Test
  void aRemovedNodeComesBackOnlyWithAnEmptyFolder() {
    NodeSpec node = FakeCluster.node(10);
    cluster.apply(
        new StateChange(cluster.state)
            .put(node.toBuilder().setState(NodeState.NODE_STATE_REMOVED).build()));
    assertRefused(() -> operations.register(node), Kind.CONFLICT, "was removed");
    operations.register(node.toBuilder().setIncarnation(7).build()).join();
    assertThat(cluster.state.nodeNamed("n10")).isPresent();
  }

  @Test
  void aRemovedNodeWhoseFolderIsUnknownIsToldToTakeAnotherName() {
    NodeSpec node = FakeCluster.node(10);
    NodeSpec.Builder neverSeen = node.toBuilder().clearIncarnation();
    cluster.apply(
        new StateChange(cluster.state)
            .put(neverSeen.setState(NodeState.NODE_STATE_REMOVED).build()));
    assertRefused(() -> operations.register(node), Kind.CONFLICT, "another name");
    operations.register(node.toBuilder().setName("b10").build()).join();
  }

  /** Returns how many slots have to move in all. */
  private int moveAThousandSlots() {
    assertThat(operations.overview().join().progress().done()).isTrue();
    int total = operations.setWeight("g1", 3, NOW).join().slots();
    List<Integer> owners = new ArrayList<>(cluster.state.slots().owners());
    for (int slot = 0, moved = 0; moved < 1_000; slot++) {
      int wanted = cluster.state.desiredSlots().groupOf(slot);
      moved += owners.set(slot, wanted) == wanted ? 0 : 1;
    }
    cluster.apply(
        new StateChange(cluster.state)
            .put(
                cluster.state.slotTableRecord().toBuilder()
                    .clearSlotOwners()
                    .addAllSlotOwners(owners)
                    .build()));
    return total;
  }

  @Test
  void anOutageDoesNotCountAsTimeSpentMoving() {
    int total = moveAThousandSlots();
    cluster.pass(Duration.ofMinutes(6));
    assertThat(operations.overview().join().progress().secondsLeft()).as("no pace yet").isZero();

    Pace.Builder pace =
        Pace.newBuilder().setSlots(500).setMillis(5_000).setMeasuredAtMillis(cluster.millis());
    Resharding change = cluster.state.resharding().orElseThrow().toBuilder().setPace(pace).build();
    cluster.apply(new StateChange(cluster.state).put(change));
    assertThat(operations.overview().join().progress().secondsLeft())
        .isEqualTo(Math.ceilDiv(total - 1_000, 100));

    cluster.pass(Duration.ofMinutes(6));
    assertThat(operations.overview().join().progress().secondsLeft()).as("an old pace").isZero();
  }

  @Test
  void aNewGroupGetsThreeVotersEvenIfTheLastOneHasOne() {
    add("g4", "n1").join();
    assertThat(add("g5").join().nodes()).as("while it is founded").hasSize(3);
    GroupSpec.Builder small = cluster.state.groupSpecs().get(4).toBuilder();
    cluster.apply(
        new StateChange(cluster.state).put(small.setState(GroupState.GROUP_STATE_ACTIVE).build()));
    assertThat(add("g6").join().nodes()).hasSize(3);
  }

  @Test
  void amongGroupsOfOneVoterANewOneGetsThreeIfThereAreNodes() {
    for (int id = 1; id <= 3; id++) {
      GroupLayout.Builder group = cluster.state.groups().get(id).toBuilder();
      group.getMembersBuilder().removeMembers(2).removeMembers(1);
      cluster.apply(new StateChange(cluster.state).put(group.build()));
    }
    assertThat(operations.addGroup(NewGroup.named("g4"), DRY_RUN).join().nodes()).hasSize(3);
    cluster.down.addAll(List.of(2, 3, 5, 6, 8, 9));
    cluster.diskFree.put(7, 1L << 20);
    assertThat(operations.addGroup(NewGroup.named("g4"), DRY_RUN).join().nodes()).hasSize(1);
  }

  @Test
  void noTimeIsEstimatedBeforeAMoveHasShownTheRate() {
    List.of(1, 2, 3).forEach(group -> cluster.bytes.put(group, 400L << 20));
    assertThat(add("g4").join().seconds()).isZero();
    assertThat(operations.overview().join().progress().secondsLeft()).isZero();
  }
}
