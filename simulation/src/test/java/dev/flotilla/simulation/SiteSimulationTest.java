package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Marks;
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
            Mark.SITE_DESTROYED,
            Mark.MOVE_WHILE_SITE_AWAY,
            Mark.TXN_DECIDED,
            Mark.VOTER_REPAIRED,
            Mark.LEADER_PREFERRED);
  }

  @Test
  void aSiteThatStaysAwayLeavesNoMajorityInAnother() {
    assertThat(run(SiteRuns.lastSiteAway(1)).hits())
        .containsKeys(Mark.NODE_DECLARED_DEAD, Mark.STEP_WAITED_FOR_A_SITE, Mark.CHANGE_REFUSED)
        .doesNotContainKey(Mark.VOTER_REPAIRED);
  }

  @Tag("slow")
  @Test
  void distanceAloneCausesNoElectionAndAbortsNoMove() {
    assertThat(run(SiteRuns.onlyDistance(2)).hits()).containsKey(Mark.MOVE_COMMITTED);
  }

  @Tag("slow")
  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.SITES, SEEDS).hits())
        .containsKeys(Mark.LEADER_PREFERRED, Mark.MOVE_COMMITTED, Mark.TXN_DECIDED);
  }

  @Tag("slow")
  @Test
  void everyRarePathIsReached() {
    Marks marks =
        run(
            SiteRuns.firstSiteAway(1),
            SiteRuns.firstSiteDestroyed(2),
            SiteRuns.lastSiteAway(2),
            SiteRuns.firstSitePaused(1),
            SiteRuns.firstSitePaused(2)
                .withFaults(
                    List.of(
                        ScriptedRuns.fault(Fault.Kind.SITE_SLOW, 4_000, 4_000, 1, 300),
                        ScriptedRuns.fault(Fault.Kind.SITE_LINK_CUT, 8_000, 4_000, 1, 2))));

    assertThat(marks.hits().keySet())
        .containsAll(Stream.of(Mark.values()).filter(Mark::isOfSites).toList());
  }

  private static Marks run(Scenario... scenarios) {
    Marks marks = new Marks();
    for (RunResult result : Stream.of(scenarios).parallel().map(Simulation::run).toList()) {
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.SITES)).isTrue();
      marks.addAll(result.marks());
    }
    return marks;
  }
}
