package dev.flotilla.control.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.health.NodeHealth;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The setting {@code colocate-leaders}. */
final class ColocatedLeadersTest {
  private final ModelCluster cluster =
      new ModelCluster()
          .addNodes("", "", "")
          .addGroup(1, 2, 3)
          .addGroup(2, 3, 1)
          .addGroup(3, 1, 2)
          .set("colocate-leaders", "true");

  private List<Integer> settledLeaders() {
    assertThat(cluster.settle().isEmpty()).isTrue();
    return cluster.groups.values().stream().map(group -> group.leader).toList();
  }

  @Test
  void leadersMoveToTheNodeThatLeadsMostAndSpreadAgainWithoutTheSetting() {
    cluster.group(1).leader = 3;
    assertThat(cluster.steps()).containsExactly("leaders g2 2>3");
    assertThat(settledLeaders()).containsExactly(3, 3, 3);

    cluster.set("colocate-leaders", "false").nowMillis += Duration.ofHours(1).toMillis();
    assertThat(settledLeaders()).containsExactlyInAnyOrder(1, 2, 3);
  }

  @Test
  void eachSetOfVotersGetsItsOwnLeader() {
    cluster.addNodes("", "", "").addGroup(5, 4, 6).addGroup(6, 5, 4).addGroup(5, 6, 4);
    assertThat(settledLeaders()).containsExactly(1, 1, 1, 5, 5, 5);
  }

  @Test
  void theMetadataGroupKeepsItsLeader() {
    cluster.group(3).spec.setName("meta");
    assertThat(settledLeaders()).containsExactly(1, 1, 3);
  }

  @Test
  void leadersLeaveADegradedNodeAndDoNotReturnAfterItsRecovery() {
    assertThat(settledLeaders()).containsOnly(1);
    cluster.node(1).health = ModelCluster.DEGRADED;
    cluster.settle();
    cluster.node(1).health = NodeHealth.HEALTHY;
    cluster.nowMillis += Duration.ofHours(1).toMillis();
    assertThat(settledLeaders()).containsOnly(2);
  }

  @Test
  void aPausedPlannerTransfersNothing() {
    cluster.set("paused", "true");
    assertThat(cluster.steps()).hasSize(2);
    assertThat(cluster.plan().startableSteps()).isEmpty();
  }

  @Test
  void overlappingSetsOfVotersChooseDifferentNodes() {
    cluster.addNodes("", "").addGroup(1, 4, 5).addGroup(4, 5, 1).addGroup(5, 1, 4);
    cluster.groups.values().forEach(group -> group.spec.setPinned(true));
    List<Integer> leaders = settledLeaders();
    assertThat(leaders.getFirst()).isNotEqualTo(leaders.getLast());
  }

  @Test
  void aSetWithAMissingVoterDelaysNoOtherTransfer() {
    cluster.addNodes("", "", "", "").addGroup(4, 5, 6).addGroup(4, 5, 7).addGroup(4, 6, 7);
    cluster.fail(NodeHealth.SUSPECT, 3);
    assertThat(cluster.plan().startableSteps())
        .anyMatch(step -> step.rule().movesLeader() && step.from() == 4);
  }
}
