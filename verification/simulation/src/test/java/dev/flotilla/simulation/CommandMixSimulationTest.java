package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenario.Feature;
import dev.flotilla.simulation.redis.ArrivingWaiterRuns;
import dev.flotilla.simulation.redis.FrozenSlotRuns;
import dev.flotilla.simulation.redis.KeyCountRuns;
import dev.flotilla.simulation.redis.LeftoverRuns;
import dev.flotilla.simulation.redis.MarkRuns;
import dev.flotilla.simulation.redis.RangeLockRuns;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/**
 * Two balancers answer each mix of commands as one Redis would. {@code
 * -Dsimulation.mixes=REDIS_LISTINGS,REDIS_WATCHES} selects mixes, {@code -Dsimulation.runs=BUSY}
 * selects kinds of runs, and every 50 of {@code -Dsimulation.seeds} add a seed, counting from
 * {@code -Dsimulation.from}.
 */
@Tag("slow")
class CommandMixSimulationTest {
  private enum Run {
    BUSY,
    SLOW_MESSAGES,
    SLOW_COMMITS,
    WRONG_CLOCK,
    LATE_STEPS,
    LOST_LEASES,
    MOVES,
    CUTS;

    LongFunction<Scenario> scenarios() {
      return switch (this) {
        case BUSY -> ContendedRuns::busy;
        case SLOW_MESSAGES -> ContendedRuns::slowMessages;
        case SLOW_COMMITS -> ContendedRuns::slowCommits;
        case WRONG_CLOCK -> ContendedRuns::wrongClock;
        case LATE_STEPS -> ContendedRuns::lateSteps;
        case LOST_LEASES -> ContendedRuns::lostLeases;
        case MOVES -> ContendedRuns::movesOfLocks;
        case CUTS -> ContendedRuns::cuts;
      };
    }
  }

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  static List<Feature> mixes() {
    String names = System.getProperty("simulation.mixes");
    return names == null
        ? TxnScenarios.commandMixes()
        : Stream.of(names.split(",", -1)).map(Feature::valueOf).toList();
  }

  private static Stream<Run> runs() {
    String names = System.getProperty("simulation.runs");
    return names == null
        ? Stream.of(Run.values())
        : Stream.of(names.split(",", -1)).map(Run::valueOf);
  }

  @Test
  void rangeLocksKeepTheirRulesWhenStepsAreLate() {
    RangeLockRuns.checkEachRule();
  }

  @Test
  void marksAreBoundedAndLast() {
    MarkRuns.checkEachRule();
  }

  @Test
  void whatIsLeftBehindHasNoEffect() {
    LeftoverRuns.checkEachRule();
  }

  @Test
  void aWriteFollowsThePopThatCameBeforeIt() {
    ArrivingWaiterRuns.pushFollowsSlowPop();
  }

  @Test
  void slotsInAHandoverAreCountedOnceAndNotWritten() {
    KeyCountRuns.checkEachRule();
    FrozenSlotRuns.transactionMeetsFreeze();
  }

  @Test
  void aCallReachesEveryLiveBalancer() {
    BalancerCallRuns.checkEachRule();
  }

  @ParameterizedTest
  @MethodSource("mixes")
  void theRepliesAreThoseOfOneRedis(Feature mix) {
    assertThat(
            runs()
                .flatMap(run ->
                    LongStream.range(0, Math.max(1, SimulationTest.SEEDS / 50))
                        .map(i -> SimulationTest.FIRST_SEED + i)
                        .mapToObj(run.scenarios())
                        .map(scenario -> Simulation.run(ContendedRuns.ofMix(mix, scenario)))
                        .filter(result -> !result.passed())
                        .map(result ->
                            "%n%s, %s, seed %d: %s"
                                .formatted(
                                    mix, run, result.scenario().seed(), result.violation()))))
        .isEmpty();
  }
}
