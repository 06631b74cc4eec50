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

/** Redis's commands through two balancers, while leaders and balancers die and slots move. */
@Tag("slow")
class RedisSimulationTest {
  /** The number of seeds, enough for at least one run of each kind. */
  private static final int SEEDS = Math.max(4, SimulationTest.SEEDS / 15);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.REDIS, SEEDS).hits())
        .containsKeys(
            CoverageMark.TXN_DECIDED,
            CoverageMark.REDIS_CONFLICT,
            CoverageMark.PARTS_IN_MOVED_SLOT);
  }

  @Test
  void everyRarePathIsReached() {
    List<RunResult> results =
        Stream.of(1, 2)
            .flatMap(seed ->
                Stream.of(
                    ContendedRuns.busy(seed),
                    ContendedRuns.lateSteps(seed),
                    ContendedRuns.moves(seed),
                    ContendedRuns.absentParticipant(seed),
                    ContendedRuns.cuts(seed)))
            .map(ContendedRuns::ofRedis)
            .map(run -> run.seed() == 2 ? run.with(Scenario.Feature.REDIS_SUBSCRIBERS) : run)
            .toList()
            .parallelStream()
            .map(Simulation::run)
            .toList();
    CoverageMarks marks = new CoverageMarks();
    for (RunResult result : results) {
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.REDIS)).isTrue();
      marks.addAll(result.marks());
    }
    assertThat(marks.hits().keySet())
        .containsAll(Stream.of(CoverageMark.values()).filter(CoverageMark::needsRedis).toList());
  }

  @Test
  void writesThatShareTransactionsTakeEffectOnce() {
    for (int seed = 1; seed <= 3; seed++) {
      RunResult result = Simulation.run(ContendedRuns.sharedCommits(seed));
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.REDIS)).isTrue();
    }
  }

  @Test
  void balancersThatTakeTurnsKeepOneOrderUnderFaultsMovesAndRestores() {
    CoverageMarks marks = new CoverageMarks();
    for (Scenario faults :
        List.of(ContendedRuns.lateSteps(1), ContendedRuns.moves(1), ContendedRuns.cuts(1))) {
      RunResult result =
          Simulation.run(
              ContendedRuns.ofRedis(faults).with(Scenario.Feature.OVERLAPPING_PIPELINES));
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.REDIS)).isTrue();
      marks.addAll(result.marks());
    }
    assertThat(marks.hits())
        .containsKeys(
            CoverageMark.TURN_ENDED, CoverageMark.MOVE_COMMITTED, CoverageMark.CUT_WITH_LOCKS);
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    Scenario scenario =
        ContendedRuns.ofRedis(ContendedRuns.busy(1)).with(Scenario.Feature.REDIS_SUBSCRIBERS);
    assertThat(Simulation.run(scenario).traceHash())
        .isEqualTo(Simulation.run(scenario).traceHash());
  }
}
