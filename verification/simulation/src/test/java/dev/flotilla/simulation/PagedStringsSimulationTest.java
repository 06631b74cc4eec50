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

/** Redis clients patch strings of several pages, which stay linearizable. */
@Tag("slow")
final class PagedStringsSimulationTest {
  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void pagedStringsSurviveFaultsMovesAndRestores() {
    Stream.of(
            LargeRuns.patches(1),
            LargeRuns.patches(2),
            LargeRuns.lateSteps(1),
            LargeRuns.deaths(1),
            LargeRuns.moves(1),
            LargeRuns.cuts(1))
        .map(run -> Simulation.run(run.with(Scenario.Feature.PAGED_STRINGS)))
        .forEach(result ->
            assertThat(result.passed())
                .as(() -> SimulationTest.report(result, Profile.LARGE))
                .isTrue());
  }
}
