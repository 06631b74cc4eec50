package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.faults.StepTarget;
import dev.flotilla.simulation.faults.StepTarget.Side;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.LinkConditions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * Simulates clusters with a metadata group and control plane while groups and nodes are added and
 * removed.
 */
class ElasticSimulationTest {
  /** These runs take several times as long as those of {@link SimulationTest}. */
  private static final int SEEDS = Math.max(1, (SimulationTest.SEEDS - 30) / 7);

  /** With fewer seeds, a coverage mark may be missed by chance. */
  private static final int SEEDS_FOR_ALL_MARKS = 36;

  private static final int CHANGE_MILLIS = 1_500;

  /** Long enough for three faults in a row, each with an election. */
  private static final int CHAOS_MILLIS = 12_000;

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Test
  void everythingHoldsAndEverythingHappensOverManySeeds() {
    CoverageMarks marks = SimulationTest.run(Profile.ELASTIC, SEEDS);
    assertThat(marks.count(CoverageMark.MOVE_COMMITTED)).isPositive();
    if (SEEDS >= SEEDS_FOR_ALL_MARKS) {
      assertThat(marks.hits().keySet())
          .containsAll(
              Stream.of(CoverageMark.values())
                  .filter(CoverageMark::needsOperator)
                  .filter(mark ->
                      mark != CoverageMark.POWER_LOST_IN_TRIM) // rare, so it has a separate test
                  .toList());
    }
  }

  @Test
  void everythingHoldsForBatches() {
    CoverageMarks marks = SimulationTest.run(Profile.BATCHES, Math.max(1, SEEDS / 3));
    assertThat(marks.count(CoverageMark.BATCH_APPLIED)).isPositive();
    if (SEEDS >= SEEDS_FOR_ALL_MARKS) {
      assertThat(marks.hits())
          .containsKeys(
              CoverageMark.BATCH_ANSWERED_FROM_SESSION, CoverageMark.WRITE_OF_BATCH_SKIPPED);
    }
  }

  @Test
  void aClusterGainsAndLosesAnEmptyGroupUnderLoad() {
    CoverageMarks marks = addAndRemove(Kind.ADD_EMPTY_GROUP).marks();

    assertThat(marks.count(CoverageMark.EMPTY_GROUP_REMOVED)).isEqualTo(1);
    assertThat(marks.count(CoverageMark.MOVE_COMMITTED)).isZero();
  }

  @Test
  void slotsMoveToANewGroupAndBackAndNoClientNotices() {
    CoverageMarks marks = addAndRemove(Kind.ADD_GROUP).marks();

    assertThat(marks.hits())
        .containsKeys(
            CoverageMark.GROUP_REMOVED,
            CoverageMark.SLOT_MOVED_BACK,
            CoverageMark.WATCH_FOLLOWED_KEY);
    assertThat(marks.count(CoverageMark.MOVE_ABORTED)).isZero();
  }

  private static RunResult addAndRemove(Kind add) {
    RunResult result =
        run(1, fault(add).group(0).at(CHANGE_MILLIS), fault(Kind.REMOVE_GROUP).group(0).at(3_500));
    assertThat(result.operations()).isGreaterThan(100);
    assertThat(result.marks().hits())
        .containsEntry(CoverageMark.GROUP_ADDED, 1L)
        .containsEntry(CoverageMark.REPLICA_DELETED, 3L)
        .doesNotContainKeys(
            CoverageMark.NODE_RESTARTED,
            CoverageMark.COMMAND_REFUSED,
            CoverageMark.COMMAND_UNKNOWN,
            CoverageMark.WATCH_MISSED_CHANGES);
    return result;
  }

  /** Each run hits the leaders of the source, target and metadata groups at the given step. */
  @Tag("slow")
  @ParameterizedTest
  @EnumSource(MoveStep.class)
  void aMoveEndsWhenItsLeadersAreLostAtAStep(MoveStep step) {
    List<Fault> faults = new ArrayList<>();
    faults.add(fault(Kind.ADD_GROUP).group(0).at(CHANGE_MILLIS));
    faults.add(fault(Kind.WEIGH_GROUP).group(0).amount(2).at(4_000));
    if (step == MoveStep.ABORT) {
      StepTarget copying = new StepTarget(MoveStep.IMPORT, true, Side.SOURCE);
      faults.addAll(
          Collections.nCopies(
              3,
              fault(Kind.POWER_LOSS_AT_STEP)
                  .group(0)
                  .amount(copying.encode())
                  .lasting(100)
                  .at(CHANGE_MILLIS)));
    }
    for (Side side : Side.values()) {
      int turn = step.ordinal() + side.ordinal();
      Kind kind = turn % 2 == 0 ? Kind.KILL_AT_STEP : Kind.ISOLATE_AT_STEP;
      faults.add(
          fault(kind)
              .group(0)
              .amount(new StepTarget(step, turn % 4 < 2, side).encode())
              .lasting(900)
              .at(CHANGE_MILLIS));
    }

    assertThat(run(1 + step.ordinal(), faults.toArray(Fault[]::new)).marks().hits())
        .containsKeys(
            CoverageMark.SOURCE_LEADER_HIT_AT_STEP,
            CoverageMark.TARGET_LEADER_HIT_AT_STEP,
            CoverageMark.META_LEADER_HIT_AT_STEP,
            CoverageMark.MOVE_COMMITTED);
  }

  @Tag("slow")
  @Test
  void slotsMoveBackAfterTheirSourceLostPowerInTrim() {
    int inTrim = new StepTarget(MoveStep.TRIM, true, Side.SOURCE).encode();

    RunResult result =
        run(
            1,
            fault(Kind.ADD_GROUP).group(0).at(CHANGE_MILLIS),
            fault(Kind.POWER_LOSS_AT_STEP).group(0).amount(inTrim).lasting(200).at(CHANGE_MILLIS),
            fault(Kind.REMOVE_GROUP).group(0).at(5_500));

    assertThat(result.marks().hits())
        .containsKeys(CoverageMark.POWER_LOST_IN_TRIM, CoverageMark.SLOT_MOVED_BACK);
  }

  /** Runs a seed's cluster on a good network, with these faults only. */
  private static RunResult run(long seed, Fault... faults) {
    ClusterPlan cluster = Scenarios.generate(seed, Profile.ELASTIC).cluster();
    // No client assigns its own sequence numbers, because such clients sometimes reuse one and are
    // rejected.
    WorkloadPlan workload = new WorkloadPlan(3, 150, 20, 50, 40, 20, 0, 0, 20, 8);
    RunResult result =
        Simulation.run(
            new Scenario(
                seed,
                Scenario.Store.KV_AND_MVCC,
                cluster,
                LinkConditions.RELIABLE,
                workload,
                List.of(faults),
                CHAOS_MILLIS));
    assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.ELASTIC)).isTrue();
    return result;
  }
}
