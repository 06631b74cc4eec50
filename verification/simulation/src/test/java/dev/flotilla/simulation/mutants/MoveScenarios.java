package dev.flotilla.simulation.mutants;

import static dev.flotilla.simulation.FaultBuilder.fault;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.simulation.Scenario;
import dev.flotilla.simulation.Scenarios;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.faults.StepTarget;
import dev.flotilla.simulation.faults.StepTarget.Side;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Short runs in which a group is added and removed again, under a few chosen faults. */
final class MoveScenarios {
  private static final int CHAOS_MILLIS = 6_000;
  private static final int ADD_MILLIS = 1_500;

  /** Links slow enough for clients to write while a page of a slot migration is in flight. */
  private static final LinkConditions LINKS =
      new LinkConditions(500_000, 3_000_000, 0, 0, 0, 0, 0, true);

  /**
   * Retains enough log that a restarted node needs no snapshot and applies a whole move in one
   * batch.
   */
  private static final NodeOptions.Limits LONG_LOGS =
      new NodeOptions.Limits(
          1 << 20, 256, 8 << 20, 4 << 10, 4 << 20, 10_000, 1 << 20, 8 << 20, 2_000, 0);

  private MoveScenarios() {}

  static Scenario thereAndBack(long seed) {

    return scenario(
        seed,
        40,
        List.of(
            fault(Kind.CLOCK_SKEW).amount(120).lasting(CHAOS_MILLIS).at(500),
            fault(Kind.SATURATED_SLOT).group(0).lasting(1_000).at(ADD_MILLIS),
            fault(Kind.KILL).node(3).group(0).lasting(1_800).at(ADD_MILLIS + 200)));
  }

  static Scenario lateSteps(long seed) {
    return scenario(
        seed,
        20,
        List.of(
            fault(Kind.STEP_TROUBLE)
                .group(0)
                .amount(30)
                .lasting(CHAOS_MILLIS)
                .at(ADD_MILLIS + 1_000),
            atStep(Kind.ISOLATE_AT_STEP, 700, new StepTarget(MoveStep.DECIDE, false, Side.META))));
  }

  /** Runs long enough for a replayed step to arrive after its group's next move has ended. */
  static Scenario stepsOfEarlierMoves(long seed) {
    int chaosMillis = 3 * CHAOS_MILLIS;
    Fault trouble =
        fault(Kind.STEP_TROUBLE).group(0).amount(20).lasting(chaosMillis).at(ADD_MILLIS);
    return scenario(seed, 0, List.of(trouble), chaosMillis);
  }

  static Scenario lostAnswers(long seed) {
    Fault lost =
        atStep(Kind.ANSWERS_LOST_AT_STEP, 400, new StepTarget(MoveStep.BEGIN, true, Side.SOURCE));
    return scenario(seed, 0, Collections.nCopies(6, lost));
  }

  private static Fault atStep(Kind kind, int forMillis, StepTarget target) {
    return fault(kind).group(0).amount(target.encode()).lasting(forMillis).at(ADD_MILLIS);
  }

  private static Scenario scenario(long seed, int expiringPercent, List<Fault> chosen) {
    return scenario(seed, expiringPercent, chosen, CHAOS_MILLIS);
  }

  private static Scenario scenario(
      long seed, int expiringPercent, List<Fault> chosen, int chaosMillis) {
    List<Fault> faults = new ArrayList<>(chosen);
    faults.add(fault(Kind.ADD_GROUP).group(0).at(ADD_MILLIS));
    faults.add(fault(Kind.REMOVE_GROUP).group(0).at(chaosMillis * 2 / 3));
    WorkloadPlan workload = new WorkloadPlan(8, 400, 16, 15, 20, 10, 30, 0, expiringPercent, 8);
    ClusterPlan drawn = Scenarios.generate(seed, Scenarios.Profile.ELASTIC).cluster();
    // The new group is placed on the empty nodes, so its clock is independent of the first group's.
    TreeMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    List.of(1, Topology.METADATA_GROUP)
        .forEach(group -> groups.put(group, new TreeSet<>(List.of(1, 2, 3))));
    ClusterPlan cluster =
        new ClusterPlan(
            new Topology(5, groups, 2),
            RaftOptions.DEFAULT,
            drawn.wal(),
            LONG_LOGS,
            drawn.snapshots(),
            0,
            drawn.maxWakeDelayNanos(),
            drawn.restartMillis());
    return new Scenario(
        seed, Scenario.Store.KV_AND_MVCC, cluster, LINKS, workload, faults, chaosMillis);
  }
}
