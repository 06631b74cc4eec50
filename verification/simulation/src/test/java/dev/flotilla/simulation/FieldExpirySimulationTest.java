package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Hash fields expire under two balancers, wrong clocks, moves, backups and all other faults. */
@Tag("slow")
class FieldExpirySimulationTest {
  private static final int SEEDS = Math.max(4, SimulationTest.SEEDS / 15);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void everythingHoldsOverManySeeds() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      Stream.of(ContendedRuns.busy(seed), ContendedRuns.moves(seed), ContendedRuns.cuts(seed))
          .map(ContendedRuns::ofExpiringFields)
          .forEach(FieldExpirySimulationTest::assertPasses);
      assertPasses(Scenarios.generate(seed, Profile.REDIS).with(Scenario.Feature.FIELD_EXPIRY));
    }
  }

  private static void assertPasses(Scenario scenario) {
    RunResult result = Simulation.run(scenario);
    assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.REDIS)).isTrue();
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    Scenario scenario = ContendedRuns.ofExpiringFields(ContendedRuns.busy(1));
    assertThat(Simulation.run(scenario).traceHash())
        .isEqualTo(Simulation.run(scenario).traceHash());
  }
}
