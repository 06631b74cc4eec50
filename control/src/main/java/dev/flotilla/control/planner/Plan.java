package dev.flotilla.control.planner;

import java.util.List;
import java.util.SortedSet;

/**
 * What the planner has decided.
 *
 * @param running the steps that {@code meta} records
 * @param steps those that start now or wait, the most urgent first. Of the steps that only balance,
 *     a plan has the next few hundred
 * @param drained the draining nodes that have no replica left, and are removed now
 * @param uneven the groups whose bytes per weight are far from the mean
 */
public record Plan(
    List<PlanStep> running,
    List<PlanStep> steps,
    SortedSet<Integer> drained,
    SortedSet<Integer> uneven) {

  /** The steps that start now. */
  public List<PlanStep> due() {
    return steps.stream().filter(step -> !step.waits()).toList();
  }

  public List<PlanStep> waiting() {
    return steps.stream().filter(PlanStep::waits).toList();
  }

  /** Whether nothing runs, starts or waits. */
  public boolean isEmpty() {
    return running.isEmpty() && steps.isEmpty() && drained.isEmpty();
  }
}
