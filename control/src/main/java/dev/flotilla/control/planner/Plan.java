package dev.flotilla.control.planner;

import java.util.List;
import java.util.SortedSet;

/**
 * The placement steps that the {@link Planner} has computed.
 *
 * @param running the steps that the metadata group records as in progress
 * @param steps the steps that start now or wait for a safety condition, most urgent first. Steps
 *     that only rebalance are limited to the next few hundred
 * @param drained the nodes that are being removed and have no replica left
 * @param uneven the groups whose data size, relative to their weight, is far from the mean
 */
public record Plan(
    List<PlanStep> running,
    List<PlanStep> steps,
    SortedSet<Integer> drained,
    SortedSet<Integer> uneven) {

  /** Returns the steps that can start now. */
  public List<PlanStep> startableSteps() {
    return steps.stream().filter(step -> !step.isWaiting()).toList();
  }

  public List<PlanStep> waiting() {
    return steps.stream().filter(PlanStep::isWaiting).toList();
  }

  /** Returns whether there is no running, starting or waiting work. */
  public boolean isEmpty() {
    return running.isEmpty() && steps.isEmpty() && drained.isEmpty();
  }
}
