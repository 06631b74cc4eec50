package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Quotas count, refuse and evict, while processes die, slots move and backups are restored. */
@Tag("slow")
class QuotaSimulationTest {
  /** Enough seeds to run each kind of scenario at least once. */
  private static final int SEEDS = Math.max(12, SimulationTest.SEEDS / 15);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.QUOTAS, SEEDS).hits())
        .containsKeys(CoverageMark.KEY_EVICTED, CoverageMark.WRITE_BEYOND_QUOTA);
  }

  @Test
  void everyRarePathIsReached() {
    List<CoverageMark> wanted =
        Stream.of(CoverageMark.values()).filter(CoverageMark::needsQuotas).toList();
    CoverageMarks marks = new CoverageMarks();
    for (long seed = 1; seed <= 40 && !marks.hits().keySet().containsAll(wanted); seed++) {
      RunResult result = Simulation.run(seed, Profile.QUOTAS);
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.QUOTAS)).isTrue();
      marks.addAll(result.marks());
    }
    assertThat(marks.hits().keySet()).containsAll(wanted);
  }

  @Test
  void aRestoredClusterHasItsQuotasAndCountsItsKeys() {
    RunResult result = Simulation.run(ContendedRuns.cuts(1).with(Scenario.Feature.QUOTAS));
    assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.QUOTAS)).isTrue();
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    Scenario scenario = ContendedRuns.moves(1).with(Scenario.Feature.QUOTAS);

    assertThat(Simulation.run(scenario).traceHash())
        .isEqualTo(Simulation.run(scenario).traceHash());
  }
}
