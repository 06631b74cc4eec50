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

/** Reads through the caches of two balancers, under the faults of the other profiles. */
class CacheSimulationTest {
  /** Enough seeds to run each kind of scenario at least once. */
  private static final int SEEDS = Math.max(5, SimulationTest.SEEDS / 10);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void cachesSurviveDeposedLeaders() {
    assertThat(run(List.of(CachedRuns.deposed(1))).hits())
        .containsKeys(
            CoverageMark.CACHE_HIT,
            CoverageMark.CACHE_EMPTIED,
            CoverageMark.ROLL_CALL_INSIDE_A_PASS);
  }

  @Tag("slow")
  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.CACHES, SEEDS).hits())
        .containsKeys(
            CoverageMark.CACHE_HIT,
            CoverageMark.CACHE_PASSED_READ_ON,
            CoverageMark.STALE_READ_ANSWERED);
  }

  @Tag("slow")
  @Test
  void everyRarePathIsReached() {
    List<Scenario> scenarios =
        Stream.of(1, 2)
            .flatMap(seed ->
                Stream.of(
                    CachedRuns.busy(seed),
                    CachedRuns.lagging(seed),
                    CachedRuns.quiet(seed),
                    CachedRuns.deposed(seed),
                    CachedRuns.members(seed),
                    CachedRuns.locks(seed),
                    CachedRuns.moves(seed),
                    CachedRuns.restores(seed),
                    CachedRuns.redis(seed)))
            .toList();
    assertThat(Stream.of(CoverageMark.values()).filter(CoverageMark::needsCaches))
        .as("the paths of caches")
        .isSubsetOf(
            run(scenarios).hits().keySet().stream().filter(CoverageMark::needsCaches).toList());
  }

  @Tag("slow")
  @Test
  void theSameSeedGivesTheSameRun() {
    assertThat(Simulation.run(CachedRuns.redis(1)).traceHash())
        .isEqualTo(Simulation.run(CachedRuns.redis(1)).traceHash());
  }

  private static CoverageMarks run(List<Scenario> scenarios) {
    CoverageMarks marks = new CoverageMarks();
    for (RunResult result : scenarios.parallelStream().map(Simulation::run).toList()) {
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.CACHES)).isTrue();
      marks.addAll(result.marks());
    }
    return marks;
  }
}
