package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.flotilla.simulation.Scenarios.Profile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Each job's effects happen once, while workers and nodes fail, slots move and backups are
 * restored.
 */
@Tag("slow")
class JobSimulationTest {
  /** Enough seeds to run each kind of scenario at least once. */
  private static final int SEEDS = Math.max(4, SimulationTest.SEEDS / 15);

  @BeforeAll
  static void silenceTheNodes() {
    ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  private static RunResult pass(Scenario scenario) {
    RunResult result = Simulation.run(scenario);
    assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.JOBS)).isTrue();
    return result;
  }

  @Test
  void everythingHoldsOverManySeeds() {
    SimulationTest.run(Profile.JOBS, SEEDS);
  }

  @Test
  void jobsSurviveMovesOfTheirSlots() {
    pass(ContendedRuns.moves(1).with(Scenario.Feature.JOBS));
  }

  @Test
  void aRestoredJobIsFinishedWithItsEffectOrWaitsWithoutIt() {
    pass(ContendedRuns.cuts(1).with(Scenario.Feature.JOBS));
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    assertThat(pass(ContendedRuns.jobs(1)).traceHash())
        .isEqualTo(pass(ContendedRuns.jobs(1)).traceHash());
  }
}
