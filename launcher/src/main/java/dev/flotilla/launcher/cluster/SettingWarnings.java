package dev.flotilla.launcher.cluster;

import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.server.layout.LayoutFile;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds settings that are valid but have no effect, such as a zone that the planner does not use.
 * They cause warnings rather than errors, because the cluster works as well without them.
 */
public final class SettingWarnings {
  private SettingWarnings() {}

  /** Returns the warnings for the whole cluster file, for a command that bootstraps the cluster. */
  public static List<String> ofFile(ClusterConfig config) {
    List<String> warnings = new ArrayList<>(of(config, List.of()));
    warnings.addAll(SentinelWarnings.ofFile(config, ConfiguredBalancers.all(config)));
    return warnings;
  }

  /** Returns the warnings for the cluster file's {@code balancer} section. */
  public static List<String> ofBalancer(ClusterConfig config) {
    List<String> warnings = new ArrayList<>(securityWarnings(config.security()));
    warnings.addAll(SentinelWarnings.ofFile(config, List.of(config.balancer().addresses())));
    return warnings;
  }

  /**
   * Returns the warnings for starting nodes, including those about file settings that the cluster's
   * metadata overrides. The cluster copies the file's placement settings there only once.
   *
   * @param localNodes the nodes that are being started on this machine, whose {@link LayoutFile}
   *     has a copy of the recorded settings
   */
  public static List<String> of(ClusterConfig config, List<ClusterConfig.Node> localNodes) {
    Optional<ClusterState> recorded =
        localNodes.stream()
            .flatMap(node -> LayoutFile.read(node.directory()).stream())
            .max(Comparator.comparingLong(ClusterState::revision))
            .filter(state -> state.placement().getHasFileSettings());
    List<String> warnings = new ArrayList<>(securityWarnings(config.security()));
    PlacementSettings configured = config.tuning().initialPlacement();
    if (recorded.isPresent()) {
      PlacementSettings current = PlacementSettings.of(recorded.get().placement());
      warnings.addAll(placementWarnings(configured, current));
      warnings.addAll(limitWarnings(config.tuning().limits(), recorded.get()));
      warnings.addAll(zoneWarnings(localNodes, current.sites()));
    } else {
      // Skip remote nodes without a zone, because they may get one from --zone.
      warnings.addAll(
          zoneWarnings(
              config.nodes().stream()
                  .filter(node -> !node.zone().isEmpty() || localNodes.contains(node))
                  .toList(),
              configured.sites()));
    }
    return warnings;
  }

  public static String noEffect(String setting, String reason) {
    return "warning: " + setting + " has no effect, because " + reason;
  }

  private static List<String> securityWarnings(ClusterConfig.Security security) {
    List<String> warnings = new ArrayList<>();
    if (security.tls() != null && security.insecure()) {
      warnings.add(noEffect("insecure", "the cluster uses TLS"));
    }
    if (security.tls() != null && security.admin() == ClusterConfig.Admin.ANY) {
      warnings.add(
          noEffect("admin: any", "with TLS a caller's certificate decides what it may do"));
    }
    return warnings;
  }

  /** Warns about nodes outside all sites. */
  private static List<String> zoneWarnings(List<ClusterConfig.Node> nodes, List<String> sites) {
    return nodes.stream()
        .filter(node -> !sites.isEmpty() && !sites.contains(node.zone()))
        .map(node ->
            "warning: %s has %s, but the sites are %s, so the planner gives it no replica"
                .formatted(
                    node.name(),
                    node.zone().isEmpty() ? "no zone" : "the zone " + node.zone(),
                    String.join(", ", sites)))
        .toList();
  }

  private static List<String> placementWarnings(
      PlacementSettings configured, PlacementSettings current) {
    Map<String, String> effective = current.all();
    return configured.withFallback(current).all().entrySet().stream()
        .filter(setting -> !setting.getValue().equals(effective.get(setting.getKey())))
        .map(setting ->
            noEffect(
                "placement." + setting.getKey(),
                "the cluster has recorded another value; to apply it, run: flotilla placement set "
                    + ShellWords.quote(setting.getKey() + "=" + setting.getValue())))
        .toList();
  }

  private static List<String> limitWarnings(Tuning.Limits configured, ClusterState state) {
    List<String> warnings = new ArrayList<>();
    int keyBytes = state.settings().getMaxKeyBytes();
    if (keyBytes > 0 && configured.keyBytes() > keyBytes) {
      warnings.add(
          noEffect("limits.key-bytes", "the cluster was founded with " + Sizes.format(keyBytes)));
    }
    if (configured.valueBytes() != null && configured.maxValueBytes() > state.valueLimit()) {
      warnings.add(
          noEffect(
              "limits.value-bytes",
              "the cluster's limit is %s; see: flotilla limits raise --help"
                  .formatted(Sizes.format(state.valueLimit()))));
    }
    return warnings;
  }
}
