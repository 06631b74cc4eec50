package dev.flotilla.control.driver;

import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;

/** Hears what a driver plans and does. Called on the driver's thread; must not block. */
public interface PlacementListener {
  PlacementListener NONE = new PlacementListener() {};

  /** Called in every round. */
  default void planned(Plan plan, ClusterState state) {}

  /** The step is recorded in {@code meta}. */
  default void started(PlanStep step, ClusterState state) {}

  /**
   * The step has ended. An earlier driver may have started it.
   *
   * @param done false when it was given up
   */
  default void ended(PlanStep step, boolean done, ClusterState state) {}

  /** The driver has stopped, and its last plan no longer holds. */
  default void stopped() {}
}
