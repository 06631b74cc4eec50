package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.planner.PlacementSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PlacementSectionTest {
  private static final String FILE =
      """
      cluster: small
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
      """;

  private static ClusterConfig read(String text, Map<String, String> environment) {
    return ClusterYaml.parse(
        "c.yaml", text, Path.of("/base"), Overrides.of(List.of(), environment));
  }

  @Test
  void theFileAndVariablesGiveTheFirstSettingsAndTheNodesSet() {
    ClusterConfig config =
        read(
            FILE + "placement: {dead-after: 5m, max-moves: 2}",
            Map.of("FLOTILLA_PLACEMENT_PAUSED", "true", "FLOTILLA_PLACEMENT_NODE_SET", "g1"));
    assertThat(config.tuning().initialPlacement().all())
        .containsAllEntriesOf(Map.of("dead-after", "5m", "max-moves", "2", "paused", "true"));
    assertThat(config.tuning().nodeSet()).isEqualTo("g1");
    assertThat(read(ClusterYaml.write(config), Map.of()).tuning()).isEqualTo(config.tuning());
  }

  @Test
  void sitesAreAListInTheFileAndInAVariable() {
    ClusterConfig config = read(FILE + "placement: {sites: [east, west]}", Map.of());

    assertThat(config.tuning().initialPlacement().sites()).containsExactly("east", "west");
    assertThat(read(ClusterYaml.write(config), Map.of()).tuning()).isEqualTo(config.tuning());
    assertThat(read(FILE, Map.of("FLOTILLA_PLACEMENT_SITES", "east,west")).tuning())
        .isEqualTo(config.tuning());
  }

  /** Release 0.2 would refuse the section. */
  @Test
  void aFileWithoutTheSectionIsWrittenWithoutIt() {
    assertThat(ClusterYaml.write(read(FILE, Map.of()))).doesNotContain("placement");
  }

  @Test
  void everySettingIsAKeyThatIsCheckedAndHasItsDefaultInTheManual() throws IOException {
    String manual = Files.readString(Path.of("..", "docs/reference/configuration.md"));
    PlacementSettings.DEFAULT
        .all()
        .forEach((key, value) -> {
          assertThatThrownBy(() -> read(FILE + "placement: {" + key + ": soon}", Map.of()))
              .isInstanceOf(ConfigException.class)
              .hasMessageStartingWith("c.yaml:4: placement." + key + ": expected ");
          assertThat(manual)
              .contains(
                  "| `placement."
                      + key
                      + "` | "
                      + (value.isEmpty() ? "none" : "`" + value + "`")
                      + " |");
        });
  }
}
