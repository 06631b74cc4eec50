package dev.flotilla.server.config;

import dev.flotilla.control.planner.PlacementSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The {@code placement} section of the cluster file, which controls automatic repair and
 * rebalancing. The section gives the initial values of the {@link PlacementSettings}, which
 * validates them; {@code docs/reference/configuration.md} describes the keys. A null component
 * means the default.
 *
 * @param nodeSet the name of the node set (a pool of nodes within which replicas are moved) to
 *     which the local node belongs. Unlike the other keys, this is not a cluster-wide setting
 */
public record PlacementSection(
    @Nullable String paused,
    @Nullable String deadAfter,
    @Nullable String degradedAfter,
    @Nullable String recoveredAfter,
    @Nullable String cooldown,
    @Nullable String minUptime,
    @Nullable String targetTimeout,
    @Nullable String maxMoves,
    @Nullable String maxDiskPercent,
    @Nullable String maxReplicas,
    @Nullable String balanceBytes,
    @Nullable String minUnevenBytes,
    @Nullable String backgroundPercent,
    @Nullable List<String> sites,
    @Nullable String colocateLeaders,
    @Setting(mayBeEmpty = true) @Nullable String nodeSet) {

  /** Parses the section's values, or throws {@link InvalidSetting}. */
  PlacementSettings settings() {
    Map<String, @Nullable String> values = new LinkedHashMap<>();
    values.put("paused", paused);
    values.put("dead-after", deadAfter);
    values.put("degraded-after", degradedAfter);
    values.put("recovered-after", recoveredAfter);
    values.put("cooldown", cooldown);
    values.put("min-uptime", minUptime);
    values.put("target-timeout", targetTimeout);
    values.put("max-moves", maxMoves);
    values.put("max-disk-percent", maxDiskPercent);
    values.put("max-replicas", maxReplicas);
    values.put("balance-bytes", balanceBytes);
    values.put("min-uneven-bytes", minUnevenBytes);
    values.put("background-percent", backgroundPercent);
    values.put("sites", sites == null ? null : String.join(",", sites));
    values.put("colocate-leaders", colocateLeaders);
    PlacementSettings settings = PlacementSettings.DEFAULT;
    for (Map.Entry<String, @Nullable String> each : values.entrySet()) {
      String value = each.getValue();
      try {
        settings = value == null ? settings : settings.with(each.getKey(), value);
      } catch (IllegalArgumentException e) {
        throw new InvalidSetting("placement." + each.getKey(), String.valueOf(e.getMessage()));
      }
    }
    return settings;
  }
}
