package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;
import static dev.flotilla.simulation.ScriptedRuns.cluster;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Topology;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Simulates automatic placement and repair. Every run must end at a fixed point of the planner. */
class PlacementSimulationTest {
  private static final int SEEDS = SimulationTest.SEEDS / 30;

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Tag("slow")
  @Test
  void theBrakesHoldOverManySeeds() {
    assertThat(SimulationTest.run(Profile.PLACEMENT, SEEDS).hits())
        .containsKeys(
            CoverageMark.NODE_SUSPECT, CoverageMark.VOTER_SPREAD, CoverageMark.STEP_WAITED);
  }

  @Test
  void aZoneDiesAndNewNodesTakeItsPlace() {
    Fault join = fault(Kind.JOIN).at(6_000);
    CoverageMarks marks =
        run(
            cluster(9, 6, 3, "123", "456", "126", "345"),
            fault(Kind.ZONE_DEATH).node(1).at(1_500),
            join,
            join,
            join);
    assertThat(marks.hits())
        .containsEntry(CoverageMark.NODE_DECLARED_DEAD, 2L)
        .containsEntry(CoverageMark.VOTER_REPAIRED, 4L)
        .containsKeys(
            CoverageMark.ZONE_GONE, CoverageMark.VOTER_SPREAD, CoverageMark.REPLICA_BALANCED);
  }

  @Tag("slow")
  @Test
  void threeNodesJoinAndAllEndWithinOneOfEven() {
    Fault join = fault(Kind.JOIN).at(1_500);
    CoverageMarks marks = run(cluster(6, 3, 3, "123", "123", "123", "123"), join, join, join);
    assertThat(marks.hits())
        .containsEntry(CoverageMark.REPLICA_BALANCED, 6L)
        .containsKey(CoverageMark.ENDED_WITHIN_ONE_OF_EVEN);
  }

  /**
   * The victim leads the metadata group, so the driver must detect that its own node is unhealthy.
   */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "STUTTER, 0, DEGRADED_FOR_PAUSES",
    "PACKET_LOSS, 10, DEGRADED_FOR_PACKET_LOSS",
    "NO_BALANCER, 0, DEGRADED_WITHOUT_BALANCERS"
  })
  void leadershipLeavesASickNode(Kind sickness, int amount, CoverageMark cause) {
    CoverageMarks marks =
        run(
            cluster(3, 3, 0, "123", "123"),
            fault(sickness).group(Topology.METADATA_GROUP).amount(amount).lasting(9_000).at(2_000));
    assertThat(marks.hits())
        .containsKeys(cause, CoverageMark.LEADER_EVACUATED)
        .doesNotContainKey(CoverageMark.NODE_DECLARED_DEAD);
  }

  private static CoverageMarks run(Topology cluster, Fault... faults) {
    RunResult result = Simulation.run(PlacementScenarios.of(1, cluster, List.of(faults), 7_000));
    assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.PLACEMENT)).isTrue();
    return result.marks();
  }
}
