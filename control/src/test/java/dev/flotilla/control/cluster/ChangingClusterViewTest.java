package dev.flotilla.control.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The view while groups and nodes come and go. g1 is on n1 to n3; n4 to n6 are spare. */
final class ChangingClusterViewTest {
  private final FakeCluster cluster = new FakeCluster(1, 6);
  private ClusterView before = ClusterView.EMPTY;
  private long atMillis = 1_000_000;

  /** Builds a view from the nodes' statuses, without the metadata group's state. */
  private ClusterView poll() {
    Map<String, NodeAnswer> answers = new HashMap<>();
    for (int node = 1; node <= 6; node++) {
      String address = FakeCluster.node(node).getAddress();
      answers.put(
          address,
          cluster
              .status(node, address)
              .join()
              .<NodeAnswer>map(status -> new NodeAnswer.Answered(status))
              .orElse(NodeAnswer.Unreachable.TIMED_OUT));
    }
    List<GroupView> known = cluster.state.groups().values().stream().map(Layout::view).toList();
    before = ClusterView.of(before, atMillis, known, answers);
    return before;
  }

  private List<Finding> findingsAbout(String group, ClusterView view) {
    return view.diagnosis().findings().stream()
        .filter(finding -> finding.subjects().contains(group))
        .toList();
  }

  private void addG2AndLoseItsNodes() {
    NewGroup group = new NewGroup("g2", "kv", 1, List.of("n4", "n5", "n6"));
    cluster.operations.addGroup(group, ChangeOptions.DEFAULT).join();
    poll();
    cluster.down.addAll(List.of(4, 5, 6));
  }

  private void setStateOfG2(GroupState state) {
    StateChange change =
        new StateChange(cluster.state)
            .put(cluster.state.groupSpecs().get(2).toBuilder().setState(state).build());
    cluster.apply(
        state == GroupState.GROUP_STATE_REMOVED ? change.delete(StateKeys.GROUPS + 2) : change);
  }

  @Test
  void aGroupIsAnOutageOnlyOnceItHasSlots() {
    addG2AndLoseItsNodes();
    ClusterView founding = poll().withState(cluster.state);
    assertThat(findingsAbout("g2", founding)).isEmpty();
    assertThat(founding.events()).noneMatch(event -> "g2".equals(event.group()));
    assertThat(founding.overview().progress().steps())
        .containsExactly("founding g2: waits for n4, n5, n6");

    setStateOfG2(GroupState.GROUP_STATE_ACTIVE);
    assertThat(findingsAbout("g2", poll().withState(cluster.state)))
        .extracting(Finding::severity)
        .containsExactly(Severity.WARN);

    cluster.finishMoves();
    assertThat(findingsAbout("g2", poll().withState(cluster.state)))
        .extracting(Finding::severity)
        .containsExactly(Severity.BAD);
  }

  @Test
  void aCachedStatusDoesNotUndoARemoval() {
    addG2AndLoseItsNodes();
    setStateOfG2(GroupState.GROUP_STATE_REMOVED);
    cluster.apply(
        new StateChange(cluster.state)
            .put(FakeCluster.node(6).toBuilder().setState(NodeState.NODE_STATE_REMOVED).build()));
    ClusterView polled = poll();
    assertThat(polled.group(2)).isPresent();

    ClusterView view = polled.withState(cluster.state);
    assertThat(view.group(2)).isEmpty();
    assertThat(view.nodes()).extracting(ClusterView.Node::id).containsExactly(1, 2, 3, 4, 5);
    assertThat(view.events())
        .extracting(ClusterEvent::text)
        .containsExactly("n4 does not answer", "n5 does not answer");
  }

  @Test
  void aSpareNodeThatIsDownIsReportedAndNotListedAsSpare() {
    cluster.down.add(4); // before the first poll, so no poll learns the node's name
    assertThat(poll().withState(cluster.state).spareNodes()).containsExactly("n5", "n6");

    cluster.down.add(5);
    ClusterView view = poll().withState(cluster.state);
    assertThat(view.spareNodes()).containsExactly("n6");
    for (String node : List.of("n4", "n5")) {
      assertThat(findingsAbout(node, view))
          .singleElement()
          .satisfies(finding -> {
            assertThat(finding.severity()).isEqualTo(Severity.WARN);
            assertThat(finding.cause()).isEqualTo("does not answer, and has no replicas");
            assertThat(finding.remedy()).startsWith("resume or end the process of " + node);
            assertThat(finding.commands())
                .containsExactly("flotilla nodes remove " + node + " --dry-run");
          });
    }

    cluster.down.clear();
    ClusterView back = poll().withState(cluster.state);
    assertThat(back.spareNodes()).containsExactly("n4", "n5", "n6");
    assertThat(findingsAbout("n4", back)).isEmpty();
  }

  @Test
  void everyObserverDatesANodesFailureAlike() {
    poll();
    cluster.down.add(3);
    poll();
    HealthMark mark =
        HealthMark.newBuilder()
            .setLiveness(Liveness.LIVENESS_SUSPECT)
            .setSilentSinceMillis(atMillis + 3_000)
            .build();
    cluster.apply(new StateChange(cluster.state).put(StateKeys.HEALTH + 3, mark));
    atMillis += 60_000;
    ClusterView dashboard = poll().withState(cluster.state);
    before = ClusterView.EMPTY;
    ClusterView command = poll().withState(cluster.state);

    for (ClusterView view : List.of(dashboard, command)) {
      assertThat(findingsAbout("n3", view))
          .extracting(Finding::sinceMillis)
          .containsExactly(mark.getSilentSinceMillis());
    }
  }

  @Test
  void aPausedOrDrainingNodeWithoutReplicasIsNotReportedAsDown() {
    cluster.apply(
        new StateChange(cluster.state)
            .put(FakeCluster.node(4).toBuilder().setPaused(true).build())
            .put(FakeCluster.node(5).toBuilder().setState(NodeState.NODE_STATE_DRAINING).build()));
    cluster.down.addAll(List.of(4, 5, 6));
    assertThat(poll().withState(cluster.state).diagnosis().findings())
        .filteredOn(finding -> finding.runbook() == Runbook.NODE_DOWN)
        .flatExtracting(Finding::subjects)
        .containsExactly("n6");
  }

  @Test
  void aMoveThatKeepsFailingBecomesAFindingWithItsCause() {
    addG2AndLoseItsNodes();
    cluster.apply(
        new StateChange(cluster.state)
            .put(
                Move.newBuilder()
                    .setSource(1)
                    .setTarget(2)
                    .setPhase(MovePhase.MOVE_PHASE_WAITING)
                    .setStartedAtMillis(atMillis)
                    .setProblem("g2 has no leader")
                    .build()));
    atMillis += 59_000;
    assertThat(poll().withState(cluster.state).diagnosis().findings())
        .noneMatch(finding -> finding.runbook() == Runbook.MOVE_STUCK);
    atMillis += 1_000;
    assertThat(poll().withState(cluster.state).diagnosis().findings())
        .filteredOn(finding -> finding.runbook() == Runbook.MOVE_STUCK)
        .singleElement()
        .extracting(Finding::text)
        .asString()
        .startsWith("g1: its move of slots to g2 does not end: g2 has no leader;");
  }
}
