package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.LinkConditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Minimizes a failing simulation scenario by removing faults and operations as long as the same
 * invariant is violated (delta debugging, Zeller and Hildebrandt 2002). The simulator derives each
 * random number from what it is used for, not from the order of generation, so the remaining faults
 * keep their effect.
 */
final class Shrinker {
  private static final int MAX_RUNS = 400;

  private final String violatedRule;
  private final Consumer<String> progress;
  private RunResult smallest;
  private int runs;

  /** Creates a shrinker for a run that has a violation. */
  Shrinker(RunResult failed, Consumer<String> progress) {
    this.smallest = failed;
    this.violatedRule = Objects.requireNonNull(failed.violation()).rule();
    this.progress = progress;
  }

  RunResult shrink() {
    dropFaults();
    keepIfStillFails(smallest.scenario().withLinks(LinkConditions.RELIABLE));
    dropOperations();
    dropFaults();
    Scenario remaining = smallest.scenario();
    progress.accept(
        "shrunk to %d faults, %d clients with %d operations, in %d runs"
            .formatted(
                remaining.faults().size(),
                remaining.workload().clients(),
                remaining.workload().operations(),
                runs));
    return smallest;
  }

  private void dropFaults() {
    int chunk = Math.max(1, smallest.scenario().faults().size() / 2);
    while (chunk >= 1 && runs < MAX_RUNS) {
      boolean dropped = false;
      for (int from = 0; from < smallest.scenario().faults().size(); ) {
        List<Fault> fewer = new ArrayList<>(smallest.scenario().faults());
        fewer.subList(from, Math.min(from + chunk, fewer.size())).clear();
        if (keepIfStillFails(smallest.scenario().withFaults(fewer))) {
          dropped = true;
        } else {
          from += chunk;
        }
      }
      if (!dropped || chunk > 1) {
        chunk /= 2;
      }
    }
  }

  private void dropOperations() {
    boolean smaller = true;
    while (smaller && runs < MAX_RUNS) {
      WorkloadPlan plan = smallest.scenario().workload();
      smaller =
          (plan.operations() > 1
                  && keepIfStillFails(plan.resized(plan.clients(), plan.operations() / 2)))
              || (plan.clients() > 1
                  && keepIfStillFails(plan.resized(plan.clients() - 1, plan.operations())));
    }
  }

  private boolean keepIfStillFails(WorkloadPlan plan) {
    return keepIfStillFails(smallest.scenario().withWorkload(plan));
  }

  private boolean keepIfStillFails(Scenario scenario) {
    if (runs >= MAX_RUNS) {
      return false;
    }
    runs++;
    RunResult result = Simulation.run(scenario);
    if (result.violation() == null || !violatedRule.equals(result.violation().rule())) {
      return false;
    }
    smallest = result;
    return true;
  }
}
