package dev.flotilla.control.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.proto.source.v1.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The coordinator against busy leaders: n1 leads meta and g1, n2 leads g2, n3 nothing. */
final class CutCoordinatorTest implements CutCalls {
  private static final int META = FakeCluster.META;

  private final FakeCluster cluster = new FakeCluster(2, 3);
  private final CutCoordinator coordinator =
      new CutCoordinator(META, this, cluster, cluster.environment());
  private final Map<Integer, Integer> leaders = new TreeMap<>(Map.of(1, 1, 2, 2, META, 1));
  private final Map<Integer, Integer> oneWayMillis = new TreeMap<>(Map.of(1, 1, 2, 2, 3, 1));
  private final Map<Integer, Long> heldUntil = new TreeMap<>();
  private final Set<Integer> deposed = new TreeSet<>();
  private final List<String> steps = new ArrayList<>();

  @Override
  public CompletableFuture<Optional<HoldReply>> hold(
      int node, String address, HoldRequest request) {
    return call(
        node,
        () -> {
          if (request.getLimitMillis() > 0) {
            steps.add("hold " + node);
            heldUntil.put(node, cluster.millis() + request.getLimitMillis());
          }
          HoldReply.Builder reply = HoldReply.newBuilder();
          leaders.forEach((group, leader) -> {
            if (leader == node) {
              reply.addLeadsBuilder().setGroup(group).setTerm(3).setIndex(10L * group);
            }
          });
          return reply.build();
        });
  }

  @Override
  public CompletableFuture<Optional<ReleaseReply>> release(
      int node, String address, ReleaseRequest request) {
    return call(
        node,
        () -> {
          steps.add("release " + node);
          boolean held = cluster.millis() < heldUntil.getOrDefault(node, 0L);
          Verdict verdict = held ? Verdict.VERDICT_CONFIRMED : Verdict.VERDICT_LOG_GREW;
          ReleaseReply.Builder reply = ReleaseReply.newBuilder();
          request
              .getConfirmList()
              .forEach(end ->
                  reply
                      .addConfirmationsBuilder()
                      .setGroup(end.getGroup())
                      .setVerdict(deposed.contains(node) ? Verdict.VERDICT_NOT_LEADER : verdict)
                      .setGroupMillis(1_000_000L + end.getGroup())
                      .setStateHash(-end.getGroup()));
          return reply.build();
        });
  }

  private <T> CompletableFuture<Optional<T>> call(int node, Supplier<T> atNode) {
    CompletableFuture<Optional<T>> answer = new CompletableFuture<>();
    int way = oneWayMillis.getOrDefault(node, 0);
    if (cluster.down.contains(node)) {
      after(2_000, () -> answer.complete(Optional.empty()));
    } else {
      after(
          way,
          () -> {
            T reply = atNode.get();
            after(way, () -> answer.complete(Optional.of(reply)));
          });
    }
    return answer;
  }

  private void after(long millis, Runnable task) {
    cluster.environment().timer().after(Duration.ofMillis(millis).toNanos(), task);
  }

  private CompletableFuture<Cut> attempt(ClusterState state) {
    CompletableFuture<Cut> cut = coordinator.take(state);
    cluster.pass(Duration.ofSeconds(10));
    assertThat(cut).isDone();
    return cut;
  }

  private void assertVoid(ClusterState state, String why) {
    assertThatThrownBy(attempt(state)::join)
        .hasCauseInstanceOf(CutFailedException.class)
        .hasMessageContaining(why);
  }

  @Test
  void allLeadersHoldBeforeAnyIsReleasedAndTheLabelIsTheTimeOfMeta() {
    Cut cut = attempt(cluster.state).join();
    assertThat(steps).containsExactly("hold 1", "hold 2", "release 1", "release 2");
    assertThat(cut.getLabelMillis()).isEqualTo(1_000_000L + META);
    assertThat(cut.getGroupsList())
        .extracting(CutGroup::getName)
        .containsExactly("g1", "g2", "meta");
    assertThat(cut.getGroups(1).getIndex()).isEqualTo(20);
    assertThat(cut.getGroups(1).getStateHash()).isEqualTo(-2);
  }

  @Test
  void aNodeThatIsDownAndLeadsNothingDelaysNothing() {
    cluster.down.add(3);
    CompletableFuture<Cut> cut = coordinator.take(cluster.state);
    cluster.pass(Duration.ofMillis(15));
    assertThat(cut).isCompleted();
  }

  @Test
  void whileAGroupHasNoLeaderNoOtherIsHeld() {
    cluster.down.add(2);
    assertVoid(cluster.state, "g2 has no leader");
    assertThat(steps).isEmpty();
  }

  @Test
  void aLeaderThatStepsDownBeforeItsHoldGetsTheOthersReleased() {
    after(5, () -> leaders.remove(2));
    assertVoid(cluster.state, "g2 has no leader");
    assertThat(steps).contains("hold 1", "release 1");
  }

  @Test
  void anUnconfirmedHoldVoidsTheCutWithoutChangingTheHoldLimit() {
    deposed.add(2);
    assertVoid(cluster.state, "the leader of g2 did not confirm");
    deposed.clear();
    after(5, () -> cluster.down.add(2));
    assertVoid(cluster.state, "the leader of g2 did not confirm");
    assertThat(coordinator.holdLimitMillis()).isEqualTo(20);
  }

  @Test
  void theLimitGrowsUntilACutCrossesAWanAndThenShrinksAgain() {
    oneWayMillis.put(2, 120);
    assertVoid(cluster.state, "released itself after 20 ms");
    assertThat(attempt(cluster.state)).isCompleted();

    oneWayMillis.put(2, 700);
    for (int i = 0; i < 3; i++) {
      assertVoid(cluster.state, "released itself");
    }
    assertThat(coordinator.holdLimitMillis()).isEqualTo(1_000);

    oneWayMillis.put(2, 1);
    for (int i = 0; i < 20; i++) {
      assertThat(attempt(cluster.state)).isCompleted();
    }
    assertThat(coordinator.holdLimitMillis()).isEqualTo(20);
  }

  @Test
  void aGroupThatIsAddedOrRemovedMeanwhileVoidsTheCut() {
    ClusterState before = cluster.state;
    GroupSpec spec = GroupSpec.newBuilder().setId(7).setName("new").build();
    cluster.apply(
        new StateChange(before)
            .put(spec)
            .put(GroupLayout.newBuilder().setId(7).setName("new").build()));
    leaders.put(7, 3);
    assertVoid(before, "added or removed");
    ClusterState with = cluster.state;
    assertThat(attempt(with).join().getGroupsList()).extracting(CutGroup::getName).contains("new");

    cluster.apply(
        new StateChange(with)
            .put(spec.toBuilder().setState(GroupState.GROUP_STATE_REMOVED).build())
            .delete(StateKeys.GROUPS + 7));
    assertVoid(with, "added or removed");
    // The group may have existed at the cut, although it is in neither the old nor the new state.
    assertVoid(before, "added or removed");
    // The removed group is left out, although its replicas may still be running.
    assertThat(attempt(cluster.state).join().getGroupsCount()).isEqualTo(3);
  }

  @Test
  void cutsTakeTurnsAndLeaveWritesMostOfTheTime() {
    CompletableFuture<Cut> first = coordinator.take(cluster.state);
    assertThatThrownBy(coordinator.take(cluster.state)::join).hasMessageContaining("another cut");
    cluster.pass(Duration.ofMillis(12));
    assertThat(first).isCompleted();

    // The holds took 4 ms, and ended 4 ms ago.
    CompletableFuture<Cut> second = coordinator.take(cluster.state);
    cluster.pass(Duration.ofMillis(15));
    assertThat(steps).hasSize(4);
    cluster.pass(Duration.ofMillis(10));
    assertThat(second).isCompleted();
  }
}
