package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;
import static dev.flotilla.simulation.ScriptedRuns.cluster;
import static dev.flotilla.simulation.ScriptedRuns.withKeyspace;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.faults.StepTarget;
import dev.flotilla.simulation.faults.StepTarget.Side;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Clusters that are backed up. Every cut must restore to a gapless prefix of a chain of writes. */
class BackupSimulationTest {
  private static final int SEEDS = SimulationTest.SEEDS / 50;

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  @Tag("slow")
  @Test
  void everyCutRestoresOverManySeeds() {
    assertThat(SimulationTest.run(Profile.BACKUP, Math.max(1, SEEDS)).hits())
        .containsKeys(CoverageMark.CUT_RESTORED_FROM_ARCHIVE, CoverageMark.MOVE_COMMITTED);
  }

  @Tag("slow")
  @Test
  void aWholeBackupRemainsBesideDamageAndWrongClocks() {
    CoverageMarks marks = new CoverageMarks();
    for (long seed = 1; seed <= 2; seed++) {
      for (Scenario scenario :
          List.of(ScriptedRuns.damagedBackups(seed), ScriptedRuns.wrongClocks(seed))) {
        RunResult result = Simulation.run(scenario);
        assertThat(result.passed())
            .as(() -> SimulationTest.report(result, Profile.BACKUP))
            .isTrue();
        marks.addAll(result.marks());
      }
    }
    assertThat(marks.hits())
        .containsKeys(CoverageMark.BACKUP_DAMAGED, CoverageMark.AGENT_READ_A_WRONG_CLOCK);
  }

  @Tag("slow")
  @Test
  void everyCutRestoresWhileANewGroupGetsSlotsAndLosesItsLeader() {
    int importing = new StepTarget(MoveStep.IMPORT, true, Side.TARGET).encode();
    List<Fault> faults =
        new ArrayList<>(
            List.of(
                fault(Kind.ADD_GROUP).at(2_000),
                fault(Kind.KILL_AT_STEP).amount(importing).lasting(300).at(2_000)));
    for (MoveStep step :
        List.of(
            MoveStep.IMPORT, MoveStep.DECIDE, MoveStep.ACTIVATE, MoveStep.RELEASE, MoveStep.TRIM)) {
      faults.add(fault(Kind.CUT_AT_STEP).amount(step.ordinal()).at(2_000));
    }
    Topology cluster = withKeyspace(cluster(3, 3, 0, "123", "123"), "123");
    CoverageMarks marks = new CoverageMarks();
    for (long seed = 1; seed <= 3; seed++) {
      RunResult result = Simulation.run(BackupScenarios.of(seed, cluster, faults, 5_000));
      assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.BACKUP)).isTrue();
      marks.addAll(result.marks());
    }
    assertThat(marks.hits())
        .containsKeys(
            CoverageMark.ADDED_GROUP_RESTORED_FROM_ITS_LOG,
            CoverageMark.TARGET_LEADER_HIT_AT_STEP,
            CoverageMark.CUT_WITH_FROZEN_SLOTS,
            CoverageMark.MOVE_COMMITTED);
  }

  /**
   * Only the clocks of the metadata group and the keyspace are ahead, so slots can still migrate.
   */
  @Test
  void everyCutRestoresWhileSlotsMoveAndClocksAreAnHourApart() {
    List<Fault> faults =
        new ArrayList<>(
            List.of(
                fault(Kind.CLOCKS_AHEAD).group(Topology.METADATA_GROUP).amount(1).at(100),
                fault(Kind.WEIGH_GROUP).amount(2).at(2_000),
                fault(Kind.MAJORITY_LOST).lasting(100).at(4_000),
                fault(Kind.AGENT_KILLED).amount(2).at(4_500)));
    for (MoveStep step :
        List.of(
            MoveStep.IMPORT, MoveStep.DECIDE, MoveStep.ACTIVATE, MoveStep.RELEASE, MoveStep.TRIM)) {
      faults.add(fault(Kind.CUT_AT_STEP).amount(step.ordinal()).at(2_000));
    }
    Topology cluster = withKeyspace(cluster(5, 5, 0, "123", "345", "345"), "124");
    RunResult result = Simulation.run(BackupScenarios.of(1, cluster, faults, 6_000));
    assertThat(result.passed()).as(() -> SimulationTest.report(result, Profile.BACKUP)).isTrue();
    assertThat(result.marks().hits())
        .containsKeys(
            CoverageMark.CUT_WITH_CLOCKS_AN_HOUR_APART,
            CoverageMark.CUT_RESTORED_FROM_ARCHIVE,
            CoverageMark.CUT_WITH_FROZEN_SLOTS,
            CoverageMark.MOVE_COMMITTED,
            CoverageMark.AGENT_KILLED,
            CoverageMark.SURVIVOR_RECOVERED);
  }
}
