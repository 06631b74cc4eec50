package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What {@code flotilla up} says when it gives up after three minutes. */
final class ReadinessTest {
  private static final List<GroupView> GROUPS =
      List.of(new GroupView(1, "g1", GroupKind.KV, List.of(new GroupView.Member(1, "a:1"))));

  private static Readiness after(NodeAnswer answer) {
    ClusterView first = ClusterView.of(ClusterView.EMPTY, 1_000, GROUPS, Map.of("a:1", answer));
    return new Readiness(
        ClusterView.of(first, 181_000, GROUPS, Map.of("a:1", answer)), List.of("g1"));
  }

  @Test
  void nodesThatWereJustStartedAreNeitherToBeStartedNorRecovered() {
    Readiness found = after(NodeAnswer.Unreachable.TIMED_OUT);

    assertThat(found.notReadyReason()).isEqualTo("no answer from n1");
    assertThat(found.mayBeSlow()).isTrue();
  }

  @Test
  void aFullDiskIsReportedWithItsRemedyAndNotAsASlowStart() {
    NodeStatus.Builder full = NodeStatus.newBuilder().setNode(1).setDiskFull(true);
    full.addReplicas(
        ReplicaStatus.newBuilder().setGroup(1).setRole(Role.ROLE_LEADER).setAppliedIndex(7));
    Readiness found = after(new NodeAnswer.Answered(full.build()));

    assertThat(found.notReadyReason()).contains("is full; free space");
    assertThat(found.mayBeSlow()).isFalse();
  }
}
