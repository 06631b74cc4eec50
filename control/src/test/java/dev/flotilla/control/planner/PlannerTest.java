package dev.flotilla.control.planner;

import static dev.flotilla.control.health.NodeHealth.DEAD;
import static dev.flotilla.control.health.NodeHealth.SUSPECT;
import static dev.flotilla.control.planner.ModelCluster.DEGRADED;
import static dev.flotilla.control.planner.ModelCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Restart;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests each placement rule, and each safety limit with the reason that it reports. A step reads
 * {@code RULE GROUP FROM>TO: why it waits}, where TO is 0 if no node has been chosen.
 */
class PlannerTest {
  private final ModelCluster cluster = new ModelCluster();

  /** Two groups on six nodes in three zones. */
  private void sixNodes() {
    cluster.addNodes("a", "b", "c", "a", "b", "c").addGroup(1, 2, 3).addGroup(4, 5, 6);
  }

  /** Three groups on three nodes, and a fourth node without a replica. */
  private void aNewNode() {
    cluster.addNodes("", "", "", "").addGroup(1, 2, 3).addGroup(2, 3, 1).addGroup(3, 1, 2);
  }

  private List<String> steps(PlacementRule rule) {
    return cluster.steps().stream().filter(step -> step.startsWith(rule.text())).toList();
  }

  private List<String> due() {
    return cluster.plan().startableSteps().stream().map(ModelCluster::text).toList();
  }

  private void drain(int node) {
    cluster.node(node).spec.setState(NodeState.NODE_STATE_DRAINING);
  }

  @Test
  void aSilentNodeIsWaitedForAndADeadOneIsReplacedInItsZone() {
    sixNodes();
    assertThat(cluster.plan().isEmpty()).isTrue();
    cluster.fail(SUSPECT, 3);
    assertThat(cluster.steps())
        .containsExactly("repair g1 3>0: it may come back; 10 min to go (dead-after)");
    cluster.fail(DEAD, 3);
    assertThat(cluster.steps()).containsExactly("repair g1 3>6");
    assertThat(cluster.plan().startableSteps().getFirst().reason()).isEqualTo("n3 is dead");
  }

  @Test
  void metaIsRepairedFirstAndANodeReceivesOneSnapshotAtATime() {
    sixNodes();
    cluster.addGroup(2, 1, 3).group(3).spec.setName("meta");
    cluster.fail(DEAD, 3);
    assertThat(steps(PlacementRule.REPAIR))
        .containsExactly("repair g3 3>6", "repair g1 3>6: n6 is receiving meta");
    cluster.start(cluster.plan());
    assertThat(steps(PlacementRule.REPAIR)).containsExactly("repair g1 3>6: n6 is receiving meta");
  }

  @Test
  void aGroupChangesOneMemberAtATime() {
    cluster.addNodes("", "", "", "", "", "", "").addGroup(1, 2, 3, 4, 5);
    cluster.fail(DEAD, 4, 5);
    assertThat(cluster.steps())
        .containsExactly("repair g1 4>6", "repair g1 5>7: another replica of g1 moves first");
  }

  @Test
  void aSilentNodeReplacesNoVoter() {
    cluster.addNodes("", "", "", "").addGroup(1, 2, 3);
    cluster.fail(SUSPECT, 4);
    drain(3);
    assertThat(cluster.steps())
        .singleElement()
        .asString()
        .startsWith("drain g1 3>0: no other node");
  }

  @Test
  void aGroupWithoutALeaderIsLeftAlone() {
    sixNodes();
    cluster.fail(DEAD, 2, 3);
    assertThat(cluster.steps()).hasSize(2).allMatch(step -> step.endsWith("g1 has no leader"));
  }

  @Test
  void aPausedNodeLosesItsLeadershipAndKeepsItsReplicas() {
    sixNodes();
    cluster.node(1).spec.setPaused(true);
    assertThat(cluster.steps()).containsExactly("evacuate g1 1>2");
    cluster.fail(DEAD, 1);
    assertThat(cluster.steps())
        .containsExactly("repair g1 1>0: n1 is paused; run flotilla nodes resume n1");
  }

  @Test
  void whileMoreThanAThirdIsSilentOnlyDrainsRun() {
    cluster.addNodes("", "", "", "", "", "", "", "");
    cluster.addGroup(1, 2, 3).addGroup(4, 5, 6).addGroup(7, 1, 8);
    cluster.fail(DEAD, 3, 6, 8);
    assertThat(steps(PlacementRule.REPAIR))
        .hasSize(3)
        .allMatch(step -> step.endsWith("3 of 8 nodes do not answer, which is more than a third"));
    drain(2);
    assertThat(due()).containsExactly("drain g1 2>4");
  }

  @Test
  void nodesThatDiedLongAgoAndWereReplacedDoNotStopRepairs() {
    sixNodes();
    cluster.addNodes("a", "b", "c").fail(DEAD, 7, 8, 9, 3);
    assertThat(due()).containsExactly("repair g1 3>6");
  }

  @Test
  void whilePausedOnlyDrainsRun() {
    sixNodes();
    cluster.fail(DEAD, 3);
    cluster.node(1).health = DEGRADED;
    drain(5);
    assertThat(due()).hasSize(3);
    cluster.set("paused", "true");
    assertThat(due()).containsExactly("drain g2 5>2");
    assertThat(cluster.plan().waiting()).allMatch(step -> step.waitsFor().contains("is paused"));
  }

  @Test
  void whenAZoneIsLostAtSeventyPercentTheRepairWaitsAndSaysWhy() {
    sixNodes();
    for (int i = 0; i < 4; i++) {
      cluster.addGroup(1, 2, 3).addGroup(4, 5, 6);
    }
    cluster.groups.values().forEach(group -> group.bytes = 14 * GIB);
    cluster.fail(DEAD, 3, 6);
    assertThat(steps(PlacementRule.REPAIR))
        .hasSize(10)
        .allMatch(step -> step.matches(".*>0: no node has room: .* would be 84 % full .*"));
  }

  @Test
  void replicasOnTheirWayCountTowardsTheDiskLimit() {
    sixNodes();
    for (int i = 0; i < 6; i++) {
      cluster.addGroup(1, 2, 3).addGroup(4, 5, 6);
    }
    cluster.groups.values().forEach(group -> group.bytes = 10 * GIB);
    cluster.fail(DEAD, 3, 6);
    Plan last = cluster.settle();
    assertThat(cluster.replicas().values()).containsOnly(8);
    assertThat(last.waiting()).filteredOn(step -> step.rule() == PlacementRule.REPAIR).hasSize(10);
  }

  @Test
  void aDrainPassesTheDiskLimitIfItMust() {
    cluster.addNodes("", "", "", "").addGroup(1, 2, 3).group(1).bytes = 90 * GIB;
    drain(3);
    assertThat(cluster.steps()).containsExactly("drain g1 3>4");
  }

  @Test
  void aNodeTakesNoMoreReplicasThanItsHeapAllows() {
    cluster.addNodes("", "", "", "").addGroup(1, 2, 3).addGroup(2, 1, 3);
    cluster.node(4).heapBytes = 2 << 20;
    cluster.fail(DEAD, 3);
    assertThat(steps(PlacementRule.REPAIR).getLast()).contains("limit of 1 replicas");
    cluster.set("max-replicas", "2");
    assertThat(steps(PlacementRule.REPAIR).getLast()).startsWith("repair g2 3>4");
  }

  @Test
  void whenANodeIsAddedAndOneRemovedTheDrainGoesFirst() {
    aNewNode();
    cluster.addNodes("", "", "", "");
    drain(3);
    assertThat(steps(PlacementRule.REPLICAS)).isNotEmpty().allMatch(it -> it.contains("drains go"));
    assertThat(cluster.settle().isEmpty()).isTrue();
    assertThat(cluster.history.subList(0, 3)).allMatch(step -> step.rule() == PlacementRule.DRAIN);
    assertThat(cluster.node(3).spec.getState()).isEqualTo(NodeState.NODE_STATE_REMOVED);
    assertThat(ModelCluster.spread(cluster.replicas())).isLessThanOrEqualTo(1);
  }

  @Test
  void aNodeIsNotRemovedWhileItsLastReplicaIsMoving() {
    sixNodes();
    drain(3);
    cluster.start(cluster.plan());
    assertThat(cluster.plan().drained()).isEmpty();
    cluster.finish(cluster.group(1));
    assertThat(cluster.plan().drained()).containsExactly(3);
  }

  @Test
  void aMemberOnARemovedNodeMovesAtOnce() {
    sixNodes();
    cluster.set("paused", "true").fail(SUSPECT, 3);
    cluster.node(3).spec.setState(NodeState.NODE_STATE_REMOVED);
    assertThat(cluster.steps()).containsExactly("drain g1 3>6");
  }

  @Test
  void noZoneKeepsAMajorityAndNoMachineTwoVoters() {
    cluster.addNodes("a", "a", "b", "c").addGroup(1, 2, 3);
    assertThat(cluster.steps()).containsExactly("spread g1 2>4");
    assertThat(cluster.plan().startableSteps().getFirst().reason()).contains("loss of the zone a");

    cluster.nodes.values().forEach(node -> node.spec.clearZone());
    assertThat(cluster.plan().isEmpty()).isTrue();
    cluster.node(3).spec.setAddress("host1:7002");
    assertThat(cluster.steps()).containsExactly("spread g1 3>4");
  }

  @Test
  void balanceGivesNoZoneAMajority() {
    cluster.addNodes("a", "b", "c", "a", "a");
    for (int i = 0; i < 6; i++) {
      cluster.addGroup(1, 2, 3);
    }
    assertThat(cluster.settle().isEmpty()).isTrue();
    assertThat(cluster.replicas().values()).containsExactly(2, 6, 6, 2, 2);
  }

  @Test
  void theClusterOfFlotillaUpMovesNoReplica() {
    cluster.addNodes("", "", "", "", "", "", "", "", "");
    cluster.nodes.forEach((id, node) -> node.spec.setAddress("127.0.0.1:" + (7000 + id)));
    cluster.addGroup(1, 2, 3).addGroup(4, 5, 6).addGroup(7, 8, 9);
    cluster.addGroup(1, 4, 7).addGroup(2, 5, 8);
    assertThat(cluster.settle().isEmpty()).isTrue();
    assertThat(cluster.history).extracting(PlanStep::rule).containsExactly(PlacementRule.LEADERS);
  }

  @Test
  void automaticStepsStayWithinASetAndADrainLeavesItIfItMust() {
    aNewNode();
    List.of(1, 2, 3).forEach(node -> cluster.node(node).spec.setSet("g1"));
    assertThat(cluster.plan().isEmpty()).isTrue();
    cluster.fail(DEAD, 3);
    assertThat(steps(PlacementRule.REPAIR))
        .allMatch(it -> it.contains("no other node of the set g1"));
    drain(3);
    assertThat(due()).containsExactly("drain g1 3>4");
  }

  @Test
  void aNewNodeGetsItsShareOnceItHasRunForAMinute() {
    aNewNode();
    cluster.node(4).startedMillis = cluster.nowMillis - 20_000;
    assertThat(cluster.steps()).hasSize(2).allMatch(it -> it.contains("just started; 40 s to go"));
    cluster.nowMillis += 40_000;
    assertThat(cluster.settle().isEmpty()).isTrue();
    assertThat(cluster.history).hasSize(2);
    assertThat(cluster.replicas().values()).containsExactlyInAnyOrder(3, 2, 2, 2);
  }

  @Test
  void maxMovesLimitsConcurrentReplicaMoves() {
    aNewNode();
    cluster.addNodes("", "");
    assertThat(due()).hasSize(3);
    cluster.set("max-moves", "1");
    assertThat(due()).hasSize(1);
  }

  @Test
  void changedMembersStayForTheCooldownAndPinnedOnesForGood() {
    aNewNode();
    cluster.groups.values().forEach(it -> it.spec.setMembersChangedAtMillis(cluster.nowMillis));
    cluster.nowMillis += 60_000;
    assertThat(cluster.steps()).hasSize(2).allMatch(it -> it.endsWith("9 min to go (cooldown)"));
    cluster.nowMillis += 540_000;
    assertThat(due()).hasSize(1);
    cluster.groups.values().forEach(group -> group.spec.setPinned(true));
    assertThat(cluster.plan().isEmpty()).isTrue();
    cluster.fail(DEAD, 3);
    assertThat(due()).containsExactly("repair g1 3>4");
  }

  @Test
  void aGroupWithASilentVoterIsNotBalanced() {
    aNewNode();
    cluster.fail(SUSPECT, 3);
    assertThat(steps(PlacementRule.REPLICAS))
        .isNotEmpty()
        .allMatch(it -> it.endsWith("is missing"));
  }

  @Test
  void nothingIsBalancedDuringARestartAndItsNodeIsNotReplaced() {
    aNewNode();
    Restart.Builder restart = Restart.newBuilder().setNode(3);
    cluster.records.put(
        StateKeys.RESTART_PERMIT, restart.setExpiresAtMillis(cluster.nowMillis + 1).build());
    assertThat(cluster.steps()).isNotEmpty().allMatch(it -> it.endsWith("n3 is being restarted"));
    cluster.fail(DEAD, 3);
    assertThat(due()).isEmpty();
    cluster.nowMillis++;
    assertThat(due()).containsExactly("repair g1 3>4");
  }

  @Test
  void noCooldownOrUptimeOrMoveKeepsALeaderOnADegradedNode() {
    cluster.addNodes("", "", "", "").addGroup(1, 2, 3).addGroup(1, 2, 3);
    cluster.nodes.values().forEach(node -> node.startedMillis = cluster.nowMillis);
    cluster.group(1).transferredBy = 2;
    cluster.group(1).transferredMillis = cluster.nowMillis;
    cluster.group(2).spec.getReplicaMoveBuilder().setFrom(2).setTo(4);
    cluster.node(1).health = DEGRADED;
    assertThat(due()).containsExactlyInAnyOrder("evacuate g1 1>2", "evacuate g2 1>3");
    assertThat(cluster.plan().startableSteps().getFirst().reason())
        .isEqualTo("n1 is degraded: it loses packets");
  }

  @Test
  void aDegradedNodeGetsNoLeadershipBackAndLosesOneThatItWins() {
    cluster.addNodes("", "", "");
    for (int i = 0; i < 6; i++) {
      cluster.addGroup(1, 2, 3);
    }
    cluster.node(1).health = DEGRADED;
    assertThat(cluster.settle().isEmpty()).isTrue();
    assertThat(cluster.leaders().values()).containsExactly(0, 3, 3);
    cluster.group(1).leader = 1;
    assertThat(due()).singleElement().asString().startsWith("evacuate g1 1>");
  }

  @Test
  void leadershipIsNotTransferredToANodeWithAFullDisk() {
    cluster.addNodes("", "", "", "", "").addGroup(1, 2, 3).addGroup(4, 5, 2);
    cluster.group(2).bytes = ModelCluster.DISK;
    cluster.node(1).health = DEGRADED;
    assertThat(steps(PlacementRule.EVACUATE)).containsExactly("evacuate g1 1>3");
  }

  @Test
  void anOperatorsTransferStaysForTheCooldownAndANewNodeLeadsAfterAMinute() {
    cluster.addNodes("", "", "").addGroup(1, 2, 3).addGroup(1, 2, 3);
    for (ModelCluster.Group group : cluster.groups.values()) {
      group.transferredBy = 2;
      group.transferredMillis = cluster.nowMillis;
    }
    assertThat(cluster.steps()).singleElement().asString().endsWith("10 min to go (cooldown)");
    cluster.nowMillis += 600_000;
    List.of(2, 3).forEach(node -> cluster.node(node).startedMillis = cluster.nowMillis);
    assertThat(cluster.steps()).singleElement().asString().endsWith("60 s to go (min-uptime)");
    cluster.nowMillis += 60_000;
    assertThat(due()).hasSize(1);
  }

  @Test
  void leadersWaitForAReplicaThatMovesLater() {
    aNewNode();
    cluster.addGroup(1, 2, 3).addGroup(1, 2, 3);
    cluster.groups.values().forEach(it -> it.spec.setMembersChangedAtMillis(cluster.nowMillis));
    assertThat(due()).isEmpty();
    assertThat(steps(PlacementRule.LEADERS)).isNotEmpty().allMatch(it -> it.endsWith("move first"));
  }

  @Test
  void aChainOfTransfersReachesANodeThatSharesNoGroupWithTheBusiestOne() {
    cluster.addNodes("", "", "").addGroup(1, 2).addGroup(1, 2).addGroup(2, 3);
    cluster.groups.values().forEach(group -> group.spec.setPinned(true));
    assertThat(due()).containsExactly("leaders g2 1>2", "leaders g3 2>3");
  }
}
