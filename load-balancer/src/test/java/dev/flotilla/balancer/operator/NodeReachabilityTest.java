package dev.flotilla.balancer.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Uses a cluster named "c" with nodes at the addresses a:1 and a:2. */
final class NodeReachabilityTest {
  private static final List<GroupView.Member> MEMBERS =
      List.of(new GroupView.Member(1, "a:1"), new GroupView.Member(2, "a:2"));
  private static final Layout LAYOUT =
      new Layout(
          "c",
          SlotTable.ofOwners(Collections.nCopies(Slots.COUNT, 1), 1),
          List.of(new GroupView(1, "g1", GroupKind.KV, MEMBERS)));

  private final Map<String, String> clusterAt = new HashMap<>();
  private final List<String> asked = new ArrayList<>();
  private final List<Runnable> later = new ArrayList<>();
  private final ClusterAdmin admin =
      (ClusterAdmin)
          Proxy.newProxyInstance(
              ClusterAdmin.class.getClassLoader(),
              new Class<?>[] {ClusterAdmin.class},
              (_, _, arguments) -> status((String) arguments[0]));
  private final NodeReachability reach = new NodeReachability(admin, () -> LAYOUT, later::add);

  private CompletableFuture<NodeAnswer> status(String address) {
    asked.add(address);
    String cluster = clusterAt.get(address);
    return CompletableFuture.completedFuture(
        cluster == null
            ? NodeAnswer.Unreachable.other("refuses connections")
            : new NodeAnswer.Answered(NodeStatus.newBuilder().setCluster(cluster).build()));
  }

  @Test
  void whileOneNodeAnswersNoOtherIsAsked() {
    clusterAt.put("a:2", "c");

    assertThat(reach.isAnyReachable()).isCompletedWithValue(true);
    assertThat(reach.isAnyReachable()).isCompletedWithValue(true);
    assertThat(asked).containsExactly("a:1", "a:2", "a:2");
  }

  @Test
  void concurrentChecksAllSucceedOnceARecoveredNodeIsConnected() {
    List<CompletableFuture<Boolean>> answers =
        List.of(reach.isAnyReachable(), reach.isAnyReachable());
    clusterAt.put("a:1", "c");
    later.removeFirst().run();

    assertThat(answers).allSatisfy(answer -> assertThat(answer).isCompletedWithValue(true));
    assertThat(asked).hasSize(4);
  }

  @Test
  void aNodeOfAnotherClusterDoesNotCount() {
    clusterAt.put("a:1", "other");
    CompletableFuture<Boolean> answer = reach.isAnyReachable();
    later.removeFirst().run();

    assertThat(answer).isCompletedWithValue(false);
  }
}
