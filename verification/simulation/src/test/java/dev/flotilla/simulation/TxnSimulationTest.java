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

/** Transactions over several groups, with coordinators that die, late steps, moves and backups. */
class TxnSimulationTest {
  /** The number of seeds, enough for at least one run of each kind. */
  private static final int SEEDS = Math.max(4, SimulationTest.SEEDS / 15);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void transactionsSurviveLateStepsAndRestores() {
    assertThat(run(List.of(ContendedRuns.lateSteps(1), ContendedRuns.cuts(1))).hits())
        .containsKeys(
            CoverageMark.TXN_DECIDED,
            CoverageMark.TXN_STEP_CAME_LATE,
            CoverageMark.ATTEMPT_ABORTED,
            CoverageMark.COMMIT_FENCED,
            CoverageMark.CUT_WITH_LOCKS);
  }

  @Tag("slow")
  @Test
  void everythingHoldsOverManySeeds() {
    assertThat(SimulationTest.run(Profile.TRANSACTIONS, SEEDS).hits())
        .containsKeys(
            CoverageMark.TXN_DECIDED,
            CoverageMark.MOVE_COMMITTED,
            CoverageMark.CUT_RESTORED_FROM_ARCHIVE);
  }

  @Tag("slow")
  @Test
  void everyRarePathIsReached() {
    List<Scenario> scenarios =
        Stream.of(1, 2, 3, 4)
            .flatMap(seed ->
                Stream.of(
                    ContendedRuns.busy(seed),
                    ContendedRuns.lateSteps(seed),
                    ContendedRuns.moves(seed),
                    ContendedRuns.movesOfLocks(seed),
                    ContendedRuns.cuts(seed)))
            .toList();
    assertThat(run(scenarios).hits().keySet())
        .containsAll(
            Stream.of(CoverageMark.values()).filter(CoverageMark::needsTransactions).toList());
  }

  @Tag("slow")
  @Test
  void theSameSeedGivesTheSameRun() {
    assertThat(Simulation.run(ContendedRuns.moves(1)).traceHash())
        .isEqualTo(Simulation.run(ContendedRuns.moves(1)).traceHash());
  }

  private static CoverageMarks run(List<Scenario> scenarios) {
    CoverageMarks marks = new CoverageMarks();
    for (RunResult result : scenarios.parallelStream().map(Simulation::run).toList()) {
      assertThat(result.passed())
          .as(() -> SimulationTest.report(result, Profile.TRANSACTIONS))
          .isTrue();
      marks.addAll(result.marks());
    }
    return marks;
  }
}
