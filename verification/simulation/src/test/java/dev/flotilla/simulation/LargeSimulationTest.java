package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.redis.LargeValueRuns;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Large transactions under killed balancers, failovers, moves, full disks and restores. */
@Tag("slow")
class LargeSimulationTest {
  /** The number of seeds, enough for at least one run of each kind. */
  private static final int SEEDS = Math.max(4, SimulationTest.SEEDS / 20);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.LARGE, SEEDS).hits())
        .containsKeys(CoverageMark.LARGE_TXN_DECIDED, CoverageMark.LEASE_RAN_OUT);
  }

  @Test
  void largeValuesSurviveFaultsMovesAndRestores() {
    Stream.of(
            LargeRuns.values(1),
            LargeRuns.values(2),
            LargeRuns.lateSteps(1),
            LargeRuns.deaths(1),
            LargeRuns.moves(1),
            LargeRuns.cuts(1))
        .map(run -> Simulation.run(run.with(Scenario.Feature.LARGE_VALUES)))
        .forEach(result ->
            assertThat(result.passed())
                .as(() -> SimulationTest.report(result, Profile.LARGE))
                .isTrue());
  }

  @Test
  void aLargeReadReturnsOneVersionUnderRewrites() {
    LargeValueRuns.readUnderRewrites(1);
  }

  @Test
  void aLargeMessageExpires() {
    LargeValueRuns.messageExpires(1);
  }

  @Test
  void everyRarePathIsReached() {
    List<RunResult> results =
        Stream.of(1, 2)
            .flatMap(seed ->
                Stream.of(
                    LargeRuns.busy(seed),
                    LargeRuns.quiet(seed),
                    LargeRuns.hotKeys(seed),
                    LargeRuns.lateSteps(seed),
                    LargeRuns.deaths(seed),
                    LargeRuns.moves(seed + 1),
                    LargeRuns.cuts(seed)))
            .toList()
            .parallelStream()
            .map(Simulation::run)
            .toList();
    CoverageMarks marks = new CoverageMarks();
    for (RunResult result : results) {
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.LARGE)).isTrue();
      marks.addAll(result.marks());
    }
    assertThat(marks.hits().keySet())
        .containsAll(
            Stream.of(CoverageMark.values()).filter(CoverageMark::needsLargeTransactions).toList());
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    Scenario scenario = LargeRuns.lateSteps(1);
    assertThat(Simulation.run(scenario).traceHash())
        .isEqualTo(Simulation.run(scenario).traceHash());
  }
}
