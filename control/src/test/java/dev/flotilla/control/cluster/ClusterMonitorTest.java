package dev.flotilla.control.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class ClusterMonitorTest {
  private final Nodes nodes = new Nodes();
  private final ClusterMonitor monitor =
      new ClusterMonitor(nodes, () -> 1, Duration.ofSeconds(1), false);

  private ClusterView fetchView(String... addresses) {
    CompletableFuture<ClusterView> view = monitor.fetchView(List.of(), List.of(addresses));
    assertThat(view).isCompleted();
    return view.join();
  }

  @Test
  void discoversNodesFromReportedMembersAndAsksEachOnce() {
    nodes.host(1, 2);
    nodes.host(2, 1, 3);
    nodes.host(3, 1);
    assertThat(fetchView("a:1").nodes()).extracting(ClusterView.Node::id).containsExactly(1, 2, 3);
    assertThat(nodes.asked).containsExactly("a:1", "a:2", "a:3");
    assertThat(nodes.retained).containsExactlyInAnyOrder("a:1", "a:2", "a:3");
  }

  @Test
  void asksNoMoreNodesThanTheLimit() {
    for (int node = 1; node <= 2 * ClusterMonitor.MAX_NODES; node++) {
      nodes.host(node, node + 1);
    }
    assertThat(fetchView("a:1").nodes()).hasSize(ClusterMonitor.MAX_NODES);
  }

  @Test
  void withNobodyToAskTheViewIsEmpty() {
    assertThat(fetchView().groups()).isEmpty();
  }

  @Test
  void keepsASilentNodesLastStatusAndReportsEachEventOnce() {
    nodes.host(1);
    assertThat(fetchView("a:1").events()).hasSize(1);
    assertThat(fetchView("a:1").events()).isEmpty();
    nodes.hosted.clear();
    ClusterView lost = fetchView("a:1");
    assertThat(lost.node(1).orElseThrow().answers()).isFalse();
    assertThat(lost.groups()).hasSize(1);
  }

  /** Fake nodes that respond immediately. Addresses not in {@code hosted} are unreachable. */
  private static final class Nodes implements ClusterAdmin {
    final Map<String, NodeStatus> hosted = new HashMap<>();
    final List<String> asked = new ArrayList<>();
    Collection<String> retained = Set.of();

    void host(int node, int... others) {
      ReplicaStatus.Builder replica = ReplicaStatus.newBuilder().setGroup(1);
      for (int other : others) {
        replica.addMembers(MemberStatus.newBuilder().setNode(other).setAddress("a:" + other));
      }
      hosted.put("a:" + node, NodeStatus.newBuilder().setNode(node).addReplicas(replica).build());
    }

    @Override
    public CompletableFuture<NodeAnswer> status(
        String address, StatusRequest request, Deadline deadline) {
      asked.add(address);
      NodeStatus status = hosted.get(address);
      if (status == null) {
        return CompletableFuture.completedFuture(NodeAnswer.Unreachable.DOWN);
      }
      NodeStatus.Builder answer = status.toBuilder();
      if (request.getEventsAfter() < 5) {
        answer.addEvents(NodeEvent.newBuilder().setNumber(5).setKind(EventKind.EVENT_KIND_STARTED));
      }
      return CompletableFuture.completedFuture(new NodeAnswer.Answered(answer.build()));
    }

    @Override
    public CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
        String address, TransferLeadershipRequest request, Deadline deadline) {
      throw new UnsupportedOperationException("a monitor changes nothing");
    }

    @Override
    public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
        String address,
        ChangeMembersRequest request,
        Deadline deadline,
        Consumer<ChangeMembersProgress> onStep) {
      throw new UnsupportedOperationException("a monitor changes nothing");
    }

    @Override
    public void retainOnly(Collection<String> addresses) {
      retained = Set.copyOf(addresses);
    }
  }
}
