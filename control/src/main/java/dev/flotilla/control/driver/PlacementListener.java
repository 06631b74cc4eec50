package dev.flotilla.control.driver;

import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;

/**
 * Observes the replica and leader placement performed by the {@link ClusterDriver}. Methods are
 * called on the driver's thread and must not block.
 */
public interface PlacementListener {
  PlacementListener NONE = new PlacementListener() {};

  /** Called with the plan computed in each iteration of the control loop. */
  default void onPlan(Plan plan, ClusterState state) {}

  /** Called when the start of a step has been committed to the metadata group. */
  default void onStepStarted(PlanStep step, ClusterState state) {}

  /** Called when a step has completed or was abandoned, even if a previous driver started it. */
  default void onStepEnded(PlanStep step, boolean done, ClusterState state) {}

  /** Called when the driver has stopped, which makes its last plan obsolete. */
  default void onDriverStopped() {}
}
