package dev.flotilla.simulation.check;

import dev.flotilla.common.text.Durations;
import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.simulation.world.Topology;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The simulator's settings for failure detection and for the placement of replicas and leaders.
 * Timeouts that are minutes in production are scaled down to seconds.
 */
public final class PlacementLimits {
  public static final Duration DEAD_AFTER = Duration.ofSeconds(2);

  /** How long a node's health score must be low before the node counts as degraded. */
  public static final Duration DEGRADED_AFTER = Duration.ofSeconds(2);

  /**
   * The minimum time between non-urgent changes, such as rebalancing, to one group's members or
   * leader.
   */
  public static final Duration COOLDOWN = Duration.ofMillis(2_500);

  /** How long a node must have run before rebalancing gives it replicas or leaders. */
  public static final Duration MIN_UPTIME = Duration.ofSeconds(2);

  public static final int MAX_CONCURRENT_REPLICA_MOVES = 2;
  public static final int MAX_DISK_PERCENT = 80;

  public static final HealthSettings HEALTH =
      new HealthSettings(
          // The interval between a node's health reports, the period that each covers, and the phi
          // accrual failure detector's allowed pause and minimum standard deviation.
          Duration.ofMillis(200),
          Duration.ofMillis(1_500),
          Duration.ofMillis(400),
          Duration.ofMillis(50),
          DEGRADED_AFTER,
          // The time until a degraded node counts as recovered.
          Duration.ofSeconds(2),
          DEAD_AFTER,
          // How long the cluster remembers that an unreachable node came back, in order to delay
          // giving it leaderships.
          Duration.ZERO);

  public static final PlacementSettings PLACEMENT =
      PlacementSettings.DEFAULT
          .with("dead-after", Durations.format(DEAD_AFTER))
          .with("degraded-after", Durations.format(DEGRADED_AFTER))
          .with("recovered-after", Durations.format(HEALTH.recoveredAfter()))
          .with("cooldown", Durations.format(COOLDOWN))
          .with("min-uptime", Durations.format(MIN_UPTIME))
          .with("target-timeout", "2s")
          .with("max-moves", String.valueOf(MAX_CONCURRENT_REPLICA_MOVES));

  private PlacementLimits() {}

  /**
   * Returns the placement settings, in which a multi-site topology's zones are listed as sites
   * (data centers).
   */
  public static PlacementSettings placement(Topology topology) {
    return topology.hasSites()
        ? PLACEMENT.with(
            "sites",
            IntStream.rangeClosed(1, topology.zones())
                .mapToObj(topology::zone)
                .collect(Collectors.joining(",")))
        : PLACEMENT;
  }

  /** Returns a setting's current value in the cluster state, which an operator may have changed. */
  public static String setting(ClusterState state, String key) {
    return Objects.requireNonNull(PlacementSettings.of(state.placement()).all().get(key));
  }
}
