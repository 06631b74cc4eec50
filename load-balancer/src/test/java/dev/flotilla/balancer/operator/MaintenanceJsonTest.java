package dev.flotilla.balancer.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class MaintenanceJsonTest {
  private static final List<GroupView.Member> MEMBERS =
      List.of(new GroupView.Member(1, "a:1"), new GroupView.Member(2, "a:2"));

  private ClusterView cluster = ClusterView.EMPTY;

  private static NodeAnswer answer(int node, long bytes, long limitBytes) {
    NodeStatus.Builder status = NodeStatus.newBuilder().setNode(node).setName("n" + node);
    status.addMemoryBuilder().setName("apply").setBytes(bytes).setLimitBytes(limitBytes);
    return new NodeAnswer.Answered(status.build());
  }

  private String nodeMemory(NodeAnswer first, NodeAnswer second) {
    List<GroupView> groups = List.of(new GroupView(1, "g1", GroupKind.KV, MEMBERS));
    cluster =
        ClusterView.of(
            cluster, cluster.atMillis() + 1_000, groups, Map.of("a:1", first, "a:2", second));
    return MaintenanceJson.nodeMemory(cluster).toString().replace("\"", "");
  }

  @Test
  void anAccountIsShownForTheAnsweringNodeThatIsNearestToItsLimit() {
    NodeAnswer large = answer(/* node= */ 1, /* bytes= */ 500, /* limitBytes= */ 1_000);
    NodeAnswer small = answer(/* node= */ 2, /* bytes= */ 90, /* limitBytes= */ 100);

    assertThat(nodeMemory(large, small))
        .isEqualTo("[{limit:memory_apply,node:n2,used:90,max:100}]");
    assertThat(nodeMemory(large, NodeAnswer.Unreachable.DOWN))
        .isEqualTo("[{limit:memory_apply,node:n1,used:500,max:1000}]");
  }
}
