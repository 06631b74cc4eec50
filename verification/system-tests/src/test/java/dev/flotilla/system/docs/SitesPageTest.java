package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The cluster files of the page on sites are valid, and place the voters as its text says. */
final class SitesPageTest {
  private final SitesPage page = SitesPage.read();
  private final Map<String, String> files = page.files();

  SitesPageTest() throws IOException {}

  private ClusterConfig parse(String name) {
    return ClusterYaml.parse(name, files.get(name), Path.of("/etc/flotilla"), Overrides.none());
  }

  private void assertVoters(String file, String... zones) {
    ClusterConfig config = parse(file);
    assertThat(config.groups())
        .anyMatch(ClusterConfig.Group::isMeta)
        .allSatisfy(group ->
            assertThat(group.nodes()).map(id -> config.node(id).zone()).containsExactly(zones));
  }

  @Test
  void everyFileHasANameAndIsChecked() {
    assertThat(files).containsOnlyKeys("three.yaml", "both.yaml", "east.yaml", "west.yaml");
    assertThat(page.page().text().lines().filter("```yaml"::equals)).hasSize(files.size());
  }

  @Test
  void noSiteHasAMajorityOfAnyGroup() {
    assertVoters("three.yaml", "east", "central", "west");
    assertVoters("both.yaml", "east", "east", "west", "west");
  }

  @Test
  void theClustersOfTheArchiveCanShareTheirCertificates() {
    List<ClusterConfig> both = List.of(parse("east.yaml"), parse("west.yaml"));
    assertThat(both.getFirst().clusterId()).isEqualTo(both.getLast().clusterId());
    assertThat(both)
        .flatMap(ClusterConfig::nodes)
        .map(ClusterConfig.Node::name)
        .doesNotHaveDuplicates();
  }
}
