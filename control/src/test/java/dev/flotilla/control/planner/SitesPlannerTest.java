package dev.flotilla.control.planner;

import static dev.flotilla.control.health.NodeHealth.DEAD;
import static dev.flotilla.control.health.NodeHealth.HEALTHY;
import static dev.flotilla.control.health.NodeHealth.SUSPECT;
import static dev.flotilla.control.planner.ModelCluster.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.control.health.Score;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The planner with the setting {@code sites}. */
class SitesPlannerTest {
  private final ModelCluster cluster = new ModelCluster().set("sites", "a,b,c");

  /** The nodes 1 and 4 are in the first site, 2 and 5 in the second, and 3 and 6 in the third. */
  private void sixNodes() {
    cluster.addNodes("a", "b", "c", "a", "b", "c");
  }

  private List<String> steps(PlacementRule rule) {
    return cluster.steps().stream().filter(step -> step.startsWith(rule.text())).toList();
  }

  private List<String> sitesOf(ModelCluster.Group group) {
    return group.voters.stream().map(this::siteOf).sorted().toList();
  }

  private String siteOf(int node) {
    return cluster.node(node).spec.getZone();
  }

  private void mark(int node, HealthMark.Builder mark) {
    cluster.node(node).health =
        new NodeHealth(Liveness.LIVENESS_ALIVE, Score.PERFECT, mark.build());
  }

  @Test
  void leadersGoToTheFirstSiteAndMetaGoesLast() {
    sixNodes();
    cluster.addGroup(2, 1, 3).addGroup(6, 5, 4).group(1).spec.setName("meta");

    assertThat(cluster.steps()).containsExactly("prefer g2 6>4", "prefer g1 2>1");
    assertThat(cluster.plan().startableSteps().getFirst().reason())
        .isEqualTo("the site a comes before that of n6");
    assertThat(cluster.settle().isEmpty()).isTrue();
  }

  @Test
  void leadersAreBalancedWithinTheirSiteOnly() {
    cluster.addNodes("a", "a", "b", "b", "c");
    for (int i = 0; i < 4; i++) {
      cluster.addGroup(1, 2, 3, 4, 5);
    }

    assertThat(cluster.settle().isEmpty()).isTrue();
    assertThat(cluster.leaders().values()).containsExactly(2, 2, 0, 0, 0);
  }

  @Test
  void missingVotersCooldownsAndManySilentNodesDoNotKeepLeadersFromTheSecondSite() {
    cluster.addNodes("a", "a", "c", "b", "b").addGroup(1, 2, 3, 4, 5);
    cluster.group(1).transferredBy = 3;
    cluster.group(1).transferredMillis = cluster.nowMillis - 10_000;
    cluster.group(1).spec.setMembersChangedAtMillis(cluster.nowMillis);
    cluster.fail(SUSPECT, 1, 2);

    assertThat(steps(PlacementRule.PREFER)).containsExactly("prefer g1 3>4");

    cluster.node(3).health = DEGRADED;
    assertThat(cluster.plan().startableSteps())
        .map(ModelCluster::text)
        .containsExactly("evacuate g1 3>4");
  }

  @Test
  void aVoterThatIsBeingReplacedMayLeadMeanwhile() {
    sixNodes();
    cluster.addGroup(2, 1, 3).group(1).spec.getReplicaMoveBuilder().setFrom(1).setTo(4);

    assertThat(steps(PlacementRule.PREFER)).containsExactly("prefer g1 2>1");
  }

  @Test
  void aSiteThatIsBackLeadsAfterAMinuteAndTheSecondOneMeanwhile() {
    cluster.addNodes("a", "b", "c").addGroup(2, 1, 3).addGroup(3, 1, 2);
    mark(1, HealthMark.newBuilder().setSilentSinceMillis(1));
    assertThat(cluster.steps())
        .containsExactly(
            "prefer g2 3>2", "prefer g1 2>0: n1 was silent lately; 60 s to go (min-uptime)");

    mark(1, HealthMark.newBuilder().setBackSinceMillis(cluster.nowMillis));
    cluster.nowMillis += 59_000;
    assertThat(cluster.steps())
        .contains("prefer g1 2>0: n1 was silent lately; 1 s to go (min-uptime)");

    cluster.nowMillis += 1_000;
    assertThat(cluster.steps()).containsExactly("prefer g2 3>1", "prefer g1 2>1");

    cluster.node(1).startedMillis = cluster.nowMillis - 20_000;
    assertThat(cluster.steps())
        .contains("prefer g1 2>0: n1 has just started; 40 s to go (min-uptime)");
  }

  @Test
  void aNodeThatHandsItsLeadershipOnDoesNotGetItBackAtOnce() {
    cluster.addNodes("a", "b", "c").addGroup(1, 2, 3);
    NodeReports before = cluster.reports();
    cluster.group(1).spec.getLeaderMoveBuilder().setTerm(1).setTo(2);
    cluster.finish(cluster.group(1));
    cluster.group(1).spec.clearLeaderMove();

    assertThat(cluster.steps())
        .containsExactly("prefer g1 2>0: the leadership of g1 has just moved; 10 s to go");

    NodeReports late = cluster.reports();
    late.nodes().put(1, before.nodes().get(1));
    assertThat(cluster.plan(late).startableSteps()).as("its last report is from before").isEmpty();
  }

  private List<String> stepsWhen(int node, Consumer<ReplicaStatus.Builder> change) {
    NodeReports reports = cluster.reports();
    NodeStatus.Builder status = reports.nodes().get(node).toBuilder();
    change.accept(status.getReplicasBuilder(0));
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>(reports.nodes());
    nodes.put(node, status.build());
    return cluster.plan(new NodeReports(nodes)).startableSteps().stream()
        .map(ModelCluster::text)
        .toList();
  }

  /**
   * A one-second outage causes an election, but is too short for the node to be marked
   * unresponsive.
   */
  @Test
  void aLeaderThatWasVotedOutWaitsAMinuteAndTheSecondSiteLeadsMeanwhile() {
    cluster.addNodes("a", "b", "c").addGroup(3, 1, 2);

    assertThat(stepsWhen(1, replica -> replica.setSinceDeposedMillis(59_000)))
        .containsExactly("prefer g1 3>2");
    assertThat(stepsWhen(1, replica -> replica.setSinceDeposedMillis(60_000)))
        .containsExactly("prefer g1 3>1");
  }

  @Test
  void aVoterThatStillCatchesUpFromTheLogGetsNoLeadership() {
    cluster.addNodes("a", "b", "c").addGroup(2, 1, 3);

    assertThat(stepsWhen(2, leader -> hasSent(leader, 40))).isEmpty();
    assertThat(stepsWhen(2, leader -> hasSent(leader, 100))).containsExactly("prefer g1 2>1");
  }

  private static void hasSent(ReplicaStatus.Builder leader, long index) {
    leader
        .setCommitIndex(100)
        .getPeersBuilderList()
        .forEach(peer -> peer.setMatchIndex(index - 10).setNextIndex(index + 1));
  }

  @Test
  void transfersToThePreferredSiteObeyThePauseAndAConcurrencyLimit() {
    cluster.addNodes("a", "b", "c");
    for (int i = 0; i < 40; i++) {
      cluster.addGroup(2, 1, 3);
    }
    assertThat(cluster.set("paused", "true").plan().startableSteps()).isEmpty();

    assertThat(cluster.set("paused", "false").plan().startableSteps()).hasSize(32);
    cluster.start(cluster.plan());
    assertThat(cluster.plan().startableSteps()).isEmpty();
  }

  @Test
  void aDegradedNodesLeadershipsGoToTheBestSiteThatIsLeftAndStayThere() {
    cluster.addNodes("a", "c", "b").addGroup(1, 2, 3).addGroup(3, 1, 2);
    cluster.node(1).health = DEGRADED;

    assertThat(cluster.steps()).containsExactly("evacuate g1 1>3");
    assertThat(cluster.settle().isEmpty()).isTrue();
  }

  @Test
  void theVotersOfADeadSiteWaitForANodeThatGivesNoSiteAMajority() {
    sixNodes();
    cluster.addGroup(1, 2, 3).addGroup(4, 5, 6).fail(DEAD, 3, 6);

    assertThat(cluster.steps())
        .containsExactly(
            "repair g1 3>0: any other node would give its site a majority of g1; start one in c",
            "repair g2 6>0: any other node would give its site a majority of g2; start one in c");

    cluster.addNodes("c").settle();
    assertThat(cluster.groups.values()).allMatch(group -> group.voters.contains(7));
  }

  @Test
  void aDrainWaitsRatherThanGiveASiteAMajorityOrUseAnUnlistedZone() {
    cluster.addNodes("a", "b", "c", "a", "d", "").addGroup(1, 2, 3).addGroup(1, 2, 3);
    cluster.node(3).spec.setState(NodeState.NODE_STATE_DRAINING);

    assertThat(cluster.settle().waiting())
        .filteredOn(step -> step.rule() == PlacementRule.DRAIN)
        .hasSize(2)
        .allMatch(
            step -> step.waitsFor().startsWith("any other node would give its site a majority"));
    assertThat(cluster.replicas()).containsEntry(5, 0).containsEntry(6, 0);

    cluster.set("sites", "a,b,d").settle();
    assertThat(cluster.replicas()).containsEntry(5, 2).containsEntry(6, 0);
  }

  @Test
  void aSiteThatHasAMajorityAlreadyStillReplacesItsDeadVoter() {
    cluster.set("sites", "a,b").addNodes("a", "a", "b", "b", "a").addGroup(1, 2, 3).fail(DEAD, 2);

    assertThat(steps(PlacementRule.REPAIR)).containsExactly("repair g1 2>5");
  }

  @Test
  void spreadRemovesASitesMajorityAndPutsVotersInTheFirstTwoSites() {
    cluster.set("sites", "a,b,c,d").addNodes("a", "b", "c", "d", "a", "b");
    cluster.addGroup(1, 5, 2).addGroup(1, 3, 4);

    assertThat(cluster.plan().steps())
        .filteredOn(step -> step.rule() == PlacementRule.SPREAD)
        .map(PlanStep::reason)
        .containsExactly(
            "the site a holds a majority of the voters of g1", "g2 has no voter in the site b");
    assertThat(cluster.settle().isEmpty()).isTrue();
    cluster
        .groups
        .values()
        .forEach(group -> assertThat(sitesOf(group)).doesNotHaveDuplicates().startsWith("a", "b"));
  }

  @Test
  void twoVotersInEachOfTwoSitesAreBetterThanThreeAndOneAndStaySo() {
    cluster.set("sites", "a,b").addNodes("a", "a", "a", "a", "a", "b", "b");
    cluster.addGroup(1, 2, 3, 6).addGroup(1, 2, 6, 7).addGroup(3, 4, 6, 7).addGroup(1, 2, 6, 7);

    assertThat(cluster.settle().isEmpty()).isTrue();
    cluster.fail(DEAD, 7);
    cluster.settle();

    cluster
        .groups
        .values()
        .forEach(group -> assertThat(sitesOf(group)).containsExactly("a", "a", "b", "b"));
  }

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("flotilla.planner.seeds", 20));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void noStepOfARandomClusterGivesASiteAMajorityAndLeadersEndInTheBestSite(long seed) {
    Random random = new Random(seed);
    List<String> sites = List.of("a", "b", "c", "d").subList(0, 2 + random.nextInt(3));
    cluster.set("sites", String.join(",", sites)).addNodes(sites.toArray(String[]::new));
    for (int more = 3 + random.nextInt(6); more > 0; more--) {
      cluster.addNodes(sites.get(random.nextInt(sites.size())));
    }
    List<Integer> ids = new ArrayList<>(cluster.nodes.keySet());
    for (int groups = 1 + random.nextInt(8); groups > 0; groups--) {
      Collections.shuffle(ids, random);
      cluster.addGroup(ids.subList(0, 3 + random.nextInt(3)).toArray(Integer[]::new));
    }
    String away = sites.get(random.nextInt(sites.size()));
    int[] silent = ids.stream().filter(id -> siteOf(id).equals(away)).mapToInt(id -> id).toArray();

    cluster.node(ids.getFirst()).spec.setState(NodeState.NODE_STATE_DRAINING);
    cluster.fail(DEAD, silent);
    settleWithoutNewMajorities();
    cluster.fail(HEALTHY, silent);
    settleWithoutNewMajorities();

    for (ModelCluster.Group group : cluster.groups.values()) {
      Stream<Integer> able = group.voters.stream().filter(id -> !id.equals(ids.getFirst()));
      assertThat(siteOf(group.leader))
          .isLessThanOrEqualTo(able.map(this::siteOf).sorted().findFirst().orElseThrow());
    }
  }

  private void settleWithoutNewMajorities() {
    for (int round = 0; !cluster.plan().startableSteps().isEmpty(); round++) {
      assertThat(round).as(() -> "rounds; left: " + cluster.steps()).isLessThan(200);
      cluster.start(cluster.plan());
      for (ModelCluster.Group group : cluster.groups.values()) {
        List<String> before = sitesOf(group);
        cluster.finish(group);
        group.spec.clearLeaderMove();
        List<String> after = sitesOf(group);
        for (String site : after) {
          assertThat(Collections.frequency(after, site))
              .as("%s became %s", before, after)
              .isLessThanOrEqualTo(Math.max(after.size() / 2, Collections.frequency(before, site)));
        }
      }
      cluster.nowMillis += 3_600_000;
    }
  }
}
