package dev.flotilla.system.deploy;

import static dev.flotilla.system.deploy.Manifests.containerOf;
import static dev.flotilla.system.deploy.Manifests.podOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * The {@code sites} setting needs a zone for every node, including the nodes that bootstrap the
 * cluster.
 */
@EnabledOnOs(OS.LINUX)
@ResourceLock("Helm's native library")
final class HelmSitesTest {
  @TempDir private Path directory;

  private Manifests render(String values) throws IOException {
    return Manifests.parse(Chart.copy(directory).render(values));
  }

  private static List<JsonNode> zones(JsonNode set) {
    return containerOf(set)
        .path("env")
        .valueStream()
        .filter(variable -> variable.path("name").asString("").equals("FLOTILLA_NODE_ZONE"))
        .toList();
  }

  private static String spreading(JsonNode set) {
    return podOf(set).at("/spec/topologySpreadConstraints/0/whenUnsatisfiable").asString("");
  }

  @Test
  void foundersHaveNoZoneUnlessItIsAskedFor() throws IOException {
    JsonNode founders = render("{}").the("StatefulSet", "flotilla-g1");
    assertThat(zones(founders)).isEmpty();
    assertThat(spreading(founders)).isEqualTo("ScheduleAnyway");
  }

  @Test
  void foundersTakeTheLabelOfTheirPodAndPoolsKeepTheirZone() throws IOException {
    Manifests manifests =
        render(
            """
            node: {zoneFromLabel: true, topologyKey: topology.kubernetes.io/region}
            pools: [{name: a, id: 11, zone: east, nodes: 1}]
            """);
    JsonNode founders = manifests.the("StatefulSet", "flotilla-g1");
    assertThat(zones(founders))
        .extracting(zone -> zone.at("/valueFrom/fieldRef/fieldPath").asString(""))
        .containsExactly("metadata.labels['topology.kubernetes.io/region']");
    assertThat(spreading(founders)).isEqualTo("DoNotSchedule");
    assertThat(zones(manifests.the("StatefulSet", "flotilla-a")))
        .extracting(zone -> zone.path("value").asString(""))
        .containsExactly("east");
  }

  @Test
  void theLabelNeedsAKey() {
    assertThatThrownBy(() -> render("node: {zoneFromLabel: true, topologyKey: ''}"))
        .hasMessageContaining("needs a node.topologyKey");
  }

  @Test
  void theBalancersOfEachRolloutSpreadOverTheZones() throws IOException {
    JsonNode balancers = render("{}").the("Deployment", "flotilla-balancer");

    JsonNode rule = podOf(balancers).at("/spec/topologySpreadConstraints/0");
    assertThat(rule.path("topologyKey").asString("")).isEqualTo("topology.kubernetes.io/zone");
    assertThat(rule.path("labelSelector")).isEqualTo(balancers.at("/spec/selector"));
    assertThat(Manifests.list(rule.path("matchLabelKeys"))).containsExactly("pod-template-hash");
  }

  @ParameterizedTest
  @CsvSource({
    "true, auto, v1.35.1-eks-1, PreferSameZone",
    "false, true, 1.31.0, PreferClose",
    "true, auto, 1.30.0, ''",
    "true, false, 1.35.0, ''",
    "false, auto, 1.35.0, ''"
  })
  void theServicesPreferTheClientsZone(
      boolean hasZones, String routing, String version, String expected) throws IOException {
    String values =
        "{node: {zoneFromLabel: %s}, balancer: {zoneRouting: %s, redis: {enabled: true}}}"
            .formatted(hasZones, routing);
    Manifests manifests = Manifests.parse(Chart.copy(directory).render(values, version));

    assertThat(List.of("flotilla-balancer", "flotilla-redis"))
        .map(name -> manifests.the("Service", name).at("/spec/trafficDistribution").asString(""))
        .containsOnly(expected);
  }

  @Test
  void aKubernetesThatDoesNotLabelPodsCausesAWarning() throws IOException {
    String values = "{node: {zoneFromLabel: true}, balancer: {replicas: 3}}";

    assertThat(Chart.copy(directory).render(values, "1.34.3"))
        .contains("warning: node.zoneFromLabel needs Kubernetes 1.35");
    assertThat(Chart.copy(directory).render(values, "v1.35.0-gke.1")).doesNotContain("warning: ");
  }

  /**
   * Helm's {@code lookup} works only against a real cluster, so the test passes in the installed
   * StatefulSet.
   */
  @ParameterizedTest
  @CsvSource({
    "false, auto, ScheduleAnyway",
    "true, auto, DoNotSchedule",
    "true, preferred, ScheduleAnyway",
    "false, required, DoNotSchedule"
  })
  void anUpgradeDoesNotTightenTheSpreadOfPodsThatHaveVolumes(
      boolean hadZones, String spread, String expected) throws IOException {
    JsonNode installed =
        render("node: {zoneFromLabel: " + hadZones + "}").the("StatefulSet", "flotilla-g1");
    Chart chart =
        Chart.copy(directory)
            .with("installed.json", installed.toString())
            .with(
                "templates/extra.yaml",
                """
                {{- $installed := .Files.Get "installed.json" | fromJson }}
                rule: {{ include "flotilla.spreadRule" (dict "node" .Values.node "installed" $installed "hasVolumes" true) }}
                """);

    assertThat(chart.render("node: {zoneFromLabel: true, zoneSpread: " + spread + "}"))
        .contains("rule: " + expected);
  }
}
