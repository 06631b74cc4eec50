package dev.flotilla.control.driver;

import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.planner.PlacementSettings;

/**
 * What a driver needs for the planner.
 *
 * @param first the cluster file's settings. The first driver at level 4 records them in {@code
 *     meta}
 * @param health the recorded settings replace three of its waits
 */
public record PlacementOptions(
    PlacementSettings first, HealthSettings health, PlacementListener listener) {

  /** For a cluster in which only operators' orders run. */
  public static final PlacementOptions PAUSED =
      new PlacementOptions(
          PlacementSettings.DEFAULT.with("paused", "true"),
          HealthSettings.DEFAULT,
          PlacementListener.NONE);
}
