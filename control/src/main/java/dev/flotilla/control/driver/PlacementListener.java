package dev.flotilla.control.driver;

import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;

/**
 * Observes the replica and leader placement performed by the driver (the control loop on the
 * metadata group's leader). A plan consists of steps, such as a replica move or a leadership
 * transfer. Methods are called on the driver's thread and must not block.
 */
public interface PlacementListener {
  PlacementListener NONE = new PlacementListener() {};

  /** Called with the plan computed in each iteration of the control loop. */
  default void onPlan(Plan plan, ClusterState state) {}

  /** Called when the start of a step has been committed to the metadata group. */
  default void onStepStarted(PlanStep step, ClusterState state) {}

  /**
   * Called when a step has ended, even if a previous driver started it.
   *
   * @param done true if the step completed, or false if it was abandoned
   */
  default void onStepEnded(PlanStep step, boolean done, ClusterState state) {}

  /** Called when the driver has stopped, which makes its last plan obsolete. */
  default void onDriverStopped() {}
}
