package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Clusters in sites that are far apart, and that are cut off, slowed and destroyed. */
class SiteSimulationTest {
  /** At least one run without a fault. */
  private static final int SEEDS = Math.max(4, SimulationTest.SEEDS / 20);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void theFirstSiteIsDestroyedAndNothingIsLost() {
    assertThat(run(SiteRuns.firstSiteDestroyed(1)).hits())
        .containsKeys(
            CoverageMark.SITE_DESTROYED,
            CoverageMark.MOVE_WHILE_SITE_AWAY,
            CoverageMark.TXN_DECIDED,
            CoverageMark.VOTER_REPAIRED,
            CoverageMark.LEADER_PREFERRED);
  }

  @Test
  void aSiteThatStaysAwayLeavesNoMajorityInAnother() {
    assertThat(run(SiteRuns.lastSiteAway(1)).hits())
        .containsKeys(
            CoverageMark.NODE_DECLARED_DEAD,
            CoverageMark.STEP_WAITED_FOR_A_SITE,
            CoverageMark.CHANGE_REFUSED)
        .doesNotContainKey(CoverageMark.VOTER_REPAIRED);
  }

  @Tag("slow")
  @Test
  void distanceAloneCausesNoElectionAndAbortsNoMove() {
    assertThat(run(SiteRuns.onlyDistance(2)).hits()).containsKey(CoverageMark.MOVE_COMMITTED);
  }

  @Tag("slow")
  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.SITES, SEEDS).hits())
        .containsKeys(
            CoverageMark.LEADER_PREFERRED, CoverageMark.MOVE_COMMITTED, CoverageMark.TXN_DECIDED);
  }

  @Tag("slow")
  @Test
  void everyRarePathIsReached() {
    CoverageMarks marks =
        run(
            SiteRuns.firstSiteAway(1),
            SiteRuns.firstSiteDestroyed(2),
            SiteRuns.lastSiteAway(2),
            SiteRuns.firstSitePaused(1),
            SiteRuns.firstSitePaused(2)
                .withFaults(
                    List.of(
                        fault(Fault.Kind.SITE_SLOW).node(1).amount(300).lasting(4_000).at(4_000),
                        fault(Fault.Kind.SITE_LINK_CUT)
                            .node(1)
                            .amount(2)
                            .lasting(4_000)
                            .at(8_000))));

    assertThat(marks.hits().keySet())
        .containsAll(Stream.of(CoverageMark.values()).filter(CoverageMark::needsSites).toList());
  }

  private static CoverageMarks run(Scenario... scenarios) {
    CoverageMarks marks = new CoverageMarks();
    for (RunResult result : Stream.of(scenarios).parallel().map(Simulation::run).toList()) {
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.SITES)).isTrue();
      marks.addAll(result.marks());
    }
    return marks;
  }
}
