package dev.flotilla.control.driver;

import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.planner.PlacementSettings;

/**
 * The options for automatic replica and leader placement.
 *
 * @param initialSettings the settings from the cluster file, which are copied into the metadata
 *     group once, as soon as the feature level supports automatic placement
 * @param health the failure detection settings; the placement settings in the metadata group
 *     override the delays after which a node counts as degraded, recovered or dead
 */
public record PlacementOptions(
    PlacementSettings initialSettings, HealthSettings health, PlacementListener listener) {

  /** Options that pause automatic placement, so that only changes requested by operators run. */
  public static final PlacementOptions PAUSED =
      new PlacementOptions(
          PlacementSettings.DEFAULT.with("paused", "true"),
          HealthSettings.DEFAULT,
          PlacementListener.NONE);
}
