package dev.flotilla.control.driver;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.control.v1.GroupState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClusterDriverTest {
  private static final ChangeOptions NOW = ChangeOptions.DEFAULT;
  private static final Duration A_WHILE = Duration.ofSeconds(10);

  /** Groups that never respond, so that slots move only when the test moves them. */
  static final GroupCalls SILENT_GROUPS =
      new GroupCalls() {
        @Override
        public CompletableFuture<ByteString> command(
            int group, ByteString command, @Nullable BackgroundKind background, long nanos) {
          return new CompletableFuture<>();
        }

        @Override
        public CompletableFuture<ByteString> query(
            int group, ByteString query, @Nullable BackgroundKind background, long nanos) {
          return new CompletableFuture<>();
        }
      };

  private final FakeCluster cluster = new FakeCluster(2, 6);

  private ClusterDriver drive() {
    ClusterDriver driver =
        new ClusterDriver(
            cluster,
            SILENT_GROUPS,
            cluster,
            cluster.environment(),
            cluster.executor(),
            new MoveOptions(cluster::millis),
            PlacementOptions.PAUSED);
    cluster.followers.add(driver::update);
    driver.update(cluster.state);
    return driver;
  }

  private void addKeyspace() {
    cluster.operations.addGroup(new NewGroup("events", "mvcc", 0, List.of()), NOW).join();
  }

  private GroupState stateOf(String group) {
    return cluster.state.groupNamed(group).orElseThrow().getState();
  }

  @Test
  void aGroupIsActiveOnceAllItsFoundersHaveElectedALeader() {
    addKeyspace();
    cluster.down.add(4);
    drive();
    cluster.pass(A_WHILE);
    assertThat(cluster.operations.overview().join().progress().steps())
        .containsExactly("founding events: waits for n4");
    cluster.down.clear();
    cluster.pass(A_WHILE);
    assertThat(stateOf("events")).isEqualTo(GroupState.GROUP_STATE_ACTIVE);
  }

  @Test
  void aClosedDriverDoesNothing() {
    addKeyspace();
    drive().close();
    cluster.pass(A_WHILE);
    assertThat(stateOf("events")).isEqualTo(GroupState.GROUP_STATE_FOUNDING);
  }

  @Test
  void aDrainedGroupLingersForWatchesAndIsThenRemoved() {
    cluster.operations.removeGroup("g2", false, NOW).join();
    cluster.finishMoves();
    drive();
    cluster.pass(Duration.ofNanos(GroupLifecycle.LINGER_NANOS / 2));
    assertThat(stateOf("g2")).isEqualTo(GroupState.GROUP_STATE_DRAINING);
    cluster.pass(A_WHILE);
    assertThat(cluster.state.groupNamed("g2")).isEmpty();
    assertThat(cluster.state.groups()).containsOnlyKeys(1, FakeCluster.META);
  }

  @Test
  void aGroupWithSlotsIsNotRemoved() {
    cluster.operations.removeGroup("g2", false, NOW).join();
    drive();
    cluster.pass(A_WHILE);
    assertThat(stateOf("g2")).isEqualTo(GroupState.GROUP_STATE_DRAINING);
  }

  @Test
  void aGroupReAddedJustBeforeItsRemovalCommitsStaysActive() {
    cluster.operations.removeGroup("g2", false, NOW).join();
    cluster.finishMoves();
    cluster.beforeCommit = () -> cluster.operations.addGroup(NewGroup.named("g2"), NOW).join();
    drive();
    cluster.pass(A_WHILE);
    assertThat(stateOf("g2")).isEqualTo(GroupState.GROUP_STATE_ACTIVE);
  }

  @Test
  void twoDriversDrainANodeOnceAndRemoveIt() {
    drive();
    drive();
    cluster.operations.removeNode("n1", NOW).join();
    cluster.pass(A_WHILE);
    assertThat(cluster.nodesOf("meta")).containsExactly(2, 3, 4);
    assertThat(cluster.nodesOf("g1")).containsExactly(2, 3, 5);
    assertThat(cluster.state.nodeNamed("n1")).isEmpty();
    assertThat(cluster.operations.overview().join().progress().done()).isTrue();
  }

  @Test
  void aReplicaWhoseTargetDiesGoesElsewhere() {
    cluster.operations.removeNode("n4", NOW).join();
    cluster.beforeCommit = () -> cluster.down.add(1);
    drive();
    cluster.pass(A_WHILE);
    assertThat(cluster.state.groupSpecs().get(2).getReplicaMove().getTo()).isEqualTo(1);
    assertThat(cluster.memberChanges).isEmpty();
    cluster.pass(PlacementSettings.DEFAULT.destinationTimeout());
    assertThat(cluster.nodesOf("g2")).containsExactly(2, 5, 6);
    assertThat(cluster.state.nodeNamed("n4")).isEmpty();
  }

  private List<String> steps() {
    return cluster.operations.overview().join().progress().steps();
  }

  @Test
  void aRemovalSaysThatItsTargetIsSilent() {
    cluster.operations.removeNode("n4", NOW).join();
    cluster.beforeCommit = () -> cluster.down.add(1);
    drive();
    cluster.pass(A_WHILE);
    assertThat(steps())
        .containsExactly(
            "moving the replica of g2 from n4 to n1: n1 does not answer", "removing n4");
  }

  @Test
  void aRemovalSaysWhichReplicaWaitsAndWhy() {
    cluster.operations.removeNode("n4", NOW).join();
    assertThat(steps()).containsExactly("removing n4");
    cluster.down.addAll(List.of(1, 2, 3));
    assertThat(steps())
        .containsExactly(
            "removing n4: its replica of g2 waits:"
                + " no other node answers, has disk space and is not in g2 yet; start one");
  }

  @Test
  void aMoveToAFullDiskIsGivenUp() {
    assertTargetIsGivenUp(node -> node.setDiskFull(true), "n1 has a full disk");
  }

  @Test
  void aMoveWhoseNewReplicaFailsIsGivenUp() {
    assertTargetIsGivenUp(
        node ->
            node.getReplicasBuilderList().stream()
                .filter(replica -> replica.getGroup() == 2)
                .forEach(replica -> replica.setRole(Role.ROLE_FAILED)),
        "n1 has stopped its new replica");
  }

  private void assertTargetIsGivenUp(Consumer<NodeStatus.Builder> trouble, String reason) {
    cluster.operations.removeNode("n4", NOW).join();
    cluster.beforeCommit = () -> cluster.troubles.put(1, trouble);
    drive();
    cluster.pass(A_WHILE);
    assertThat(cluster.state.groupSpecs().get(2).getReplicaMove().getTo()).isEqualTo(1);
    assertThat(steps()).contains("moving the replica of g2 from n4 to n1: " + reason);
    List<Integer> targets = new ArrayList<>();
    cluster.followers.add(state -> targets.add(state.groupSpecs().get(2).getReplicaMove().getTo()));
    cluster.pass(PlacementSettings.DEFAULT.destinationTimeout());
    assertThat(targets).as("the move ends, so that the group's members can change").contains(0);
    assertThat(cluster.nodesOf("g2")).doesNotContain(1);
  }
}
