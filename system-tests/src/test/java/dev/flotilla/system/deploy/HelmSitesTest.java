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
import tools.jackson.databind.JsonNode;

/** The setting {@code sites} needs a zone for every node, also for the founders. */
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
}
