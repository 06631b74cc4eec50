package dev.flotilla.simulation.mutants;

import dev.flotilla.simulation.Scenario;
import dev.flotilla.simulation.Scenarios;
import dev.flotilla.simulation.control.Step;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.faults.StepTarget;
import dev.flotilla.simulation.faults.StepTarget.Side;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/** Short runs in which a group is added and removed again, under a few chosen faults. */
final class MoveScenarios {
  private static final int CHAOS_MILLIS = 5_000;
  private static final int ADD_MILLIS = 1_500;

  /** Slow enough for clients to write while a page is on its way. */
  private static final LinkConditions LINKS =
      new LinkConditions(500_000, 3_000_000, 0, 0, 0, 0, 0, true);

  private MoveScenarios() {}

  static Scenario thereAndBack(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return scenario(
        seed,
        40,
        List.of(
            new Fault(Kind.CLOCK_SKEW, 500, CHAOS_MILLIS, 0, 1 + random.nextInt(2), 150),
            new Fault(Kind.SATURATED_SLOT, ADD_MILLIS, 1_000, 0, 0, 0),
            new Fault(Kind.KILL, ADD_MILLIS + 500, 1_500, 1 + random.nextInt(3), 0, 0)));
  }

  static Scenario lateSteps(long seed) {
    return scenario(
        seed,
        20,
        List.of(
            new Fault(Kind.STEP_TROUBLE, ADD_MILLIS, CHAOS_MILLIS, 0, 0, 50),
            atStep(Kind.ISOLATE_AT_STEP, 1_500, new StepTarget(Step.SEAL, false, Side.META))));
  }

  static Scenario lostAnswers(long seed) {
    Fault lost =
        atStep(Kind.ANSWERS_LOST_AT_STEP, 400, new StepTarget(Step.BEGIN, true, Side.SOURCE));
    return scenario(seed, 0, Collections.nCopies(6, lost));
  }

  private static Fault atStep(Kind kind, int forMillis, StepTarget target) {
    return new Fault(kind, ADD_MILLIS, forMillis, 0, 0, target.amount());
  }

  private static Scenario scenario(long seed, int expiringPercent, List<Fault> chosen) {
    List<Fault> faults = new ArrayList<>(chosen);
    faults.add(new Fault(Kind.ADD_GROUP, ADD_MILLIS, 0, 0, 0, 0));
    faults.add(new Fault(Kind.REMOVE_GROUP, 3_500, 0, 0, 0, 0));
    WorkloadPlan workload = new WorkloadPlan(8, 400, 16, 15, 20, 10, 30, 0, expiringPercent, 8);
    ClusterPlan cluster = Scenarios.draw(seed, Scenarios.Profile.ELASTIC).cluster();
    return new Scenario(seed, Scenario.Store.BOTH, cluster, LINKS, workload, faults, CHAOS_MILLIS);
  }
}
