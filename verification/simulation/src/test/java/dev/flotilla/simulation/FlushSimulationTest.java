package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** FLUSHDB under dying balancers, late steps, moves, full disks, restores and random faults. */
@Tag("slow")
class FlushSimulationTest {
  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Math.max(1, SimulationTest.SEEDS / 50));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFlushTakesEffectAtOneMoment(long seed) {
    Stream.of(
            ContendedRuns.ofFlushes(ContendedRuns.busy(seed)),
            ContendedRuns.ofFlushes(ContendedRuns.busy(seed))
                .with(Scenario.Feature.LARGE_TRANSACTIONS),
            ContendedRuns.ofFlushes(ContendedRuns.lateSteps(seed)),
            ContendedRuns.ofFlushes(ContendedRuns.moves(seed)),
            ContendedRuns.ofFlushes(ContendedRuns.movesOfLocks(seed)),
            ContendedRuns.ofFlushes(ContendedRuns.cuts(seed)),
            ContendedRuns.cutsOfFlushes(seed),
            Scenarios.generate(seed, Profile.REDIS).with(Scenario.Feature.REDIS_FLUSHES))
        .map(Simulation::run)
        .forEach(result ->
            assertThat(result.passed())
                .as(() -> result.violation() + " in " + result.scenario())
                .isTrue());
  }
}
